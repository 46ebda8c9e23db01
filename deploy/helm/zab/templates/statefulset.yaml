apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-servers
  replicas: {{ include "zab.replicas" . }}
  # Pods start in parallel because no pod is ready without a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # A replaced pod has a new address. Its peers must be able to resolve it before the next pod stops.
  minReadySeconds: {{ .Values.minReadySeconds | int }}
  selector:
    matchLabels:
      {{- include "zab.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "zab.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # On SIGTERM, a leader finishes its writes and steps down within one second. It then closes its files.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        {{- include "zab.podSecurityContext" . | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- if not .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "zab.labels" . | nindent 14 }}
      {{- end }}
      containers:
        - name: zab
          image: {{ .Values.image | quote }}
          {{- with .Values.imagePullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          env:
            # The server id is derived from the pod name.
            - name: ZOO_SERVERS
              value: {{ include "zab.servers" . | quote }}
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # A reinstallation has the same id, so it accepts the retained volumes.
            - name: ZOO_ENSEMBLE_ID
              value: {{ .Values.ensembleId | default (print "$(NAMESPACE)." .Release.Name) | quote }}
            - name: ZOO_DATA_LOG_DIR
              value: /data
            # The purge interval in hours. Without purging, old snapshots and logs fill the disk.
            - name: ZOO_AUTOPURGE_PURGEINTERVAL
              value: "1"
            - name: ZOO_STANDALONE_ENABLED
              value: "false"
            - name: ZOO_SESSION_SECRETS
              valueFrom:
                secretKeyRef:
                  name: {{ include "zab.sessionSecret" . | quote }}
                  key: sessionSecrets
            - name: ZOO_CFG_EXTRA
              value: {{ include "zab.configuration" . | quote }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: client
              containerPort: 2181
            - name: quorum
              containerPort: 2888
            - name: election
              containerPort: 3888
            - name: admin
              containerPort: 8080
          {{- if .Values.maintenance }}
          command: [node, --eval, "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 60000)"]
          {{- else }}
          # Replaying a long transaction log can take minutes.
          startupProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: conf
              mountPath: /conf
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # Each new pod generates its own zoo.cfg.
        - name: conf
          emptyDir: {}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
