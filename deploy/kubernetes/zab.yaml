# A three-server ensemble. Deploy it with:
#
#   kubectl create secret generic zab-sessions --from-literal=sessionSecrets="$(openssl rand -hex 32)"
#   openssl req -x509 -newkey rsa:3072 -nodes -days 36500 -subj /CN=zab -keyout - | kubectl create secret generic zab-peers --from-file=peers.pem=/dev/stdin
#   kubectl apply -f zab.yaml
#
# If the ensemble already runs in plaintext, first follow docs/containers.md#switch-to-tls.
# Otherwise, a restarted pod cannot join the others.
#
# Generated from the Helm chart in deploy/helm/zab. Edit the chart instead of this file.
---
# Source: zab/templates/network-policy.yaml
# Only the ensemble's pods may reach the quorum and election ports.
# Unless the servers require TLS from each other, nothing else protects those ports, so no value disables this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: zab
      app.kubernetes.io/instance: zab
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: client
    - ports:
        - port: quorum
        - port: election
        - port: client
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: zab
              app.kubernetes.io/instance: zab
  egress:
    - ports:
        - port: quorum
        - port: election
        # `zab status` in one pod asks the others.
        - port: client
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: zab
              app.kubernetes.io/instance: zab
    # DNS.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP

---
# Source: zab/templates/disruptions.yaml
# Evict one server at a time, so that the ensemble keeps its quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: zab
      app.kubernetes.io/instance: zab

---
# Source: zab/templates/service-account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
automountServiceAccountToken: false

---
# Source: zab/templates/services.yaml
# Routes clients to the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
  ports:
    - name: client
      port: 2181
      targetPort: client
---
# Source: zab/templates/services.yaml
# Gives each server a DNS name. The name must resolve before the pod is ready, because the election needs it.
apiVersion: v1
kind: Service
metadata:
  name: zab-servers
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
  ports:
    - name: client
      port: 2181
    - name: quorum
      port: 2888
    - name: election
      port: 3888

---
# Source: zab/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
    app.kubernetes.io/version: "0.3.0"
spec:
  serviceName: zab-servers
  replicas: 3
  # Pods start in parallel because no pod is ready without a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # A replaced pod has a new address. Its peers must be able to resolve it before the next pod stops.
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: zab
      app.kubernetes.io/instance: zab
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: zab
        app.kubernetes.io/name: zab
        app.kubernetes.io/version: 0.3.0
        peer-security: tls
    spec:
      # On SIGTERM, a leader finishes its writes and steps down within one second. It then closes its files.
      terminationGracePeriodSeconds: 30
      serviceAccountName: zab
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zab
              app.kubernetes.io/instance: zab
      containers:
        - name: zab
          image: "zab:0.3.0"
          imagePullPolicy: IfNotPresent
          env:
            # The server id is the pod's ordinal plus one. The server refuses the volume of another pod.
            - name: ZOO_MY_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ZOO_SERVERS
              value: "server.1=zab-0.zab-servers:2888:3888;2181 server.2=zab-1.zab-servers:2888:3888;2181 server.3=zab-2.zab-servers:2888:3888;2181"
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # A reinstallation has the same id, so it accepts the retained volumes.
            - name: ZOO_ENSEMBLE_ID
              value: "$(NAMESPACE).zab"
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
                  name: "zab-sessions"
                  key: sessionSecrets
            - name: ZOO_CFG_EXTRA
              value: "quorumListenOnAllIPs=true admin.serverAddress=0.0.0.0 sslQuorum=true portUnification=false ssl.quorum.keyStore.location=/peers/peers.pem ssl.quorum.trustStore.location=/peers/peers.pem ssl.quorum.hostnameVerification=false initLimit=60 leaderSyncLimit=20 maxSessionTimeout=40000 minSessionTimeout=18000 syncLimit=5 tickTime=1000"
          ports:
            - name: client
              containerPort: 2181
            - name: quorum
              containerPort: 2888
            - name: election
              containerPort: 3888
            - name: admin
              containerPort: 8080
          startupProbe:
            failureThreshold: 450
            httpGet:
              path: /livez
              port: admin
            periodSeconds: 2
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez
              port: admin
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: admin
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /data
            - name: conf
              mountPath: /conf
            - name: peer-certificate
              mountPath: /peers
              readOnly: true
      volumes:
        # Each new pod generates its own zoo.cfg.
        - name: conf
          emptyDir: {}
        # The pods wait for this Secret. If the chart cannot generate it, as with `helm template`, create it once:
        # openssl req -x509 -newkey rsa:3072 -nodes -days 36500 -subj /CN=zab -keyout - | kubectl create secret generic zab-peers --from-file=peers.pem=/dev/stdin
        - name: peer-certificate
          secret:
            secretName: "zab-peers"
            items: [{ key: peers.pem, path: peers.pem }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "10Gi"
