apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "zab.fullname" . }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "zab.fullname" . }}-servers
  replicas: {{ include "zab.replicas" . }}
  # Pods start in parallel because no pod is ready without a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # A replaced pod has a new address. Its peers must be able to resolve it before the next pod stops.
  minReadySeconds: {{ .Values.minReadySeconds | int }}
  selector:
    matchLabels:
      {{- include "zab.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- /* The next upgrade reads the stage from this label. */}}
        {{- $stage := dict "peer-security" (include "zab.peerSecurity" .) }}
        {{- merge $stage (include "zab.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # On SIGTERM, a leader finishes its writes and steps down within one second. It then closes its files.
      terminationGracePeriodSeconds: 30
      serviceAccountName: {{ include "zab.serviceAccountName" . }}
      automountServiceAccountToken: {{ .Values.serviceAccount.automount }}
      securityContext:
        {{- include "zab.podSecurityContext" . | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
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
              {{- include "zab.selectorLabels" . | nindent 14 }}
      {{- end }}
      containers:
        - name: zab
          image: "{{ .Values.image.repository }}:{{ include "zab.text" (.Values.image.tag | default .Chart.AppVersion) }}"
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          env:
            # The server id is the pod's ordinal plus one. The server refuses the volume of another pod.
            - name: ZOO_MY_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ZOO_SERVERS
              value: {{ include "zab.servers" . | quote }}
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # A reinstallation has the same id, so it accepts the retained volumes.
            - name: ZOO_ENSEMBLE_ID
              value: {{ .Values.ensembleId | default (print "$(NAMESPACE)." (include "zab.fullname" .)) | quote }}
            - name: ZOO_DATA_LOG_DIR
              value: /data
            # The purge interval in hours. Without purging, old snapshots and logs fill the disk.
            - name: ZOO_AUTOPURGE_PURGEINTERVAL
              value: "1"
            - name: ZOO_STANDALONE_ENABLED
              value: "false"
            {{- if ne (include "zab.peerSecurity" .) "tls" }}
            # Peers need no certificate. The NetworkPolicy is their only protection, so the cluster must enforce it.
            - name: ZOO_PLAINTEXT_BEYOND_LOOPBACK
              value: "yes"
            {{- end }}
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
          {{- end }}
          {{- range $key := .Values.maintenance | ternary (list "readinessProbe") (list "startupProbe" "livenessProbe" "readinessProbe") }}
          {{- with get $.Values $key }}
          {{- /* Helm merges the default httpGet into a probe of another kind, but Kubernetes allows only one kind. */}}
          {{- dict $key (or .exec .tcpSocket .grpc | empty | ternary . (omit . "httpGet")) | toYaml | nindent 10 }}
          {{- end }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: conf
              mountPath: /conf
            {{- if include "zab.peerSecret" . }}
            - name: peer-certificate
              mountPath: /peers
              readOnly: true
            {{- end }}
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # Each new pod generates its own zoo.cfg.
        - name: conf
          emptyDir: {}
        {{- with include "zab.peerSecret" . }}
        # The pods wait for this Secret. If the chart cannot generate it, as with `helm template`, create it once:
        # {{ include "zab.createPeerSecret" $ }}
        - name: peer-certificate
          secret:
            secretName: {{ quote . }}
            items: [{ key: peers.pem, path: peers.pem }]
        {{- end }}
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
