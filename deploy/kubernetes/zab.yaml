# Three servers: kubectl apply -f zab.yaml
#
# Made from the Helm chart in deploy/helm/zab, which has settings; change that, not this.
---
# Source: zab/templates/network-policy.yaml
# Servers prove to nobody who they are: only servers may reach the ports of servers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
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
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: zab
              app.kubernetes.io/instance: zab
  egress:
    - ports:
        - port: quorum
        - port: election
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: zab
              app.kubernetes.io/instance: zab
    # Names.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP

---
# Source: zab/templates/disruptions.yaml
# Nodes are emptied one after the other: a majority of the servers stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: zab
      app.kubernetes.io/instance: zab

---
# Source: zab/templates/services.yaml
# For clients: the servers that serve.
apiVersion: v1
kind: Service
metadata:
  name: zab
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
spec:
  selector:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
  ports:
    - name: client
      port: 2181
      targetPort: client
---
# Source: zab/templates/services.yaml
# For the servers themselves: a name for each, before it serves, or none would ever find another.
apiVersion: v1
kind: Service
metadata:
  name: zab-servers
  labels:
    app.kubernetes.io/name: zab
    app.kubernetes.io/instance: zab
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
spec:
  serviceName: zab-servers
  replicas: 3
  # The first is ready only when a majority runs. An update still goes one by one.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: zab
      app.kubernetes.io/instance: zab
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zab
        app.kubernetes.io/instance: zab
    spec:
      # SIGTERM: a leader ends its writes and hands over, which takes a second at most; then the disk is closed.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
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
          image: "zab:0.1.0"
          env:
            # The server's own number follows from the name of its pod.
            - name: ZOO_SERVERS
              value: "server.1=zab-0.zab-servers:2888:3888;2181 server.2=zab-1.zab-servers:2888:3888;2181 server.3=zab-2.zab-servers:2888:3888;2181"
            - name: ZOO_DATA_LOG_DIR
              value: /data
            # Hours. Without it nothing old is removed, and the disk fills.
            - name: ZOO_AUTOPURGE_PURGEINTERVAL
              value: "1"
            - name: ZOO_STANDALONE_ENABLED
              value: "false"
            - name: ZOO_CFG_EXTRA
              value: "quorumListenOnAllIPs=true admin.serverAddress=0.0.0.0"
          ports:
            - name: client
              containerPort: 2181
            - name: quorum
              containerPort: 2888
            - name: election
              containerPort: 3888
            - name: admin
              containerPort: 8080
          # A long log may take minutes to read.
          startupProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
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
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: conf
              mountPath: /conf
      volumes:
        # zoo.cfg is written anew for each pod.
        - name: conf
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "10Gi"
