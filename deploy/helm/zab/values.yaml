# Check the spelling of your values, because the chart ignores most unknown top-level keys.

# The number of voters, which should be odd. To change it after installation, see docs/containers.md.
replicaCount: 3

# Build the image with deploy/Dockerfile. ZooKeeper's official image lacks the /livez and /readyz probes.
image:
  repository: zab
  # If the tag is empty, it is the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent

# These replace the chart's name in <release>-zab, or the whole name. Do not change them after the installation,
# because a renamed ensemble gets new, empty volumes.
nameOverride: ''
fullnameOverride: ''

# The Service for clients. They connect in plaintext, so set networkPolicy.clients before you choose another type.
service:
  type: ClusterIP
  port: 2181
  annotations: {}

serviceAccount:
  create: true
  # The server does not use the Kubernetes API, so it needs no token.
  automount: false
  annotations: {}
  # If the name is empty, the pods use the full name, or `default` if the chart creates no account.
  name: ''

# The pause between two servers during a rolling update. It must not be shorter than the cluster's DNS cache time.
minReadySeconds: 30

storage:
  size: 10Gi
  # An empty name selects the default storage class. Every write waits for an fsync on this volume.
  className: ''

resources:
  requests: { cpu: 500m, memory: 512Mi }
  # The whole data tree is in memory. 2Gi hold a million small nodes, or 390 MiB of large values (docs/operate.md#sizing).
  limits: { memory: 2Gi }

# Additional zoo.cfg settings, such as snapCount: 100000. See docs/configuration.md.
configuration:
  # These timeouts suit shared CPUs and network disks. For others, take a whole row of docs/operate.md#timeouts.
  tickTime: 1000
  initLimit: 60
  syncLimit: 5
  leaderSyncLimit: 20
  minSessionTimeout: 18000
  maxSessionTimeout: 40000

# The servers refuse volumes with another id. If it is empty, the id is <namespace>.<full name>.
# After a restore, set it to the id that `zab restore` printed.
ensembleId: ''

# If true, the pods mount their volumes but run no server. See docs/containers.md#restore-in-kubernetes.
maintenance: false

# The name of a Secret with the key `sessionSecrets`. If the name is empty, the chart generates <full name>-sessions.
# Set it if you render the chart without a cluster, as Argo CD does. Otherwise, each rendering has a new secret.
existingSessionSecret: ''

# What protects the ports between the servers: networkPolicy, acceptTls, preferTls or tls. A running ensemble can move
# only to a neighbouring value. Every value but tls confirms that your cluster enforces network policies, because any
# pod could otherwise read or destroy all data. See docs/containers.md#switch-to-tls.
peerSecurity: tls

# The name of a Secret with the key `peers.pem`, which holds the private key and the certificate that all servers share.
# If the name is empty, a hook of the chart generates <full name>-peers once. Set it if you render the chart without a
# cluster, or pass --no-hooks. See docs/containers.md#tls-between-the-servers.
existingPeerSecret: ''

# Lists of NetworkPolicy peers that may connect. If `clients` is empty, any client may connect.
# If `monitoring` is empty, only the kubelet can reach the admin server (8080) and the metrics (7000).
networkPolicy:
  clients: []
  monitoring: []

# On OpenShift, the chart omits the default user and group.
# To render it for OpenShift without a cluster, pass --api-versions security.openshift.io/v1.
podSecurityContext:
  runAsNonRoot: true
  # The image would otherwise start as root.
  runAsUser: 1000
  # This group makes the volume writable.
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# The security context of the container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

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
readinessProbe:
  httpGet: { path: /readyz, port: admin }
  periodSeconds: 2
  timeoutSeconds: 2

# The chart passes these values to the pod unchanged.
imagePullSecrets: []
priorityClassName: ''
nodeSelector: {}
tolerations: []
affinity: {}
# If this list is empty, the pods prefer different nodes.
topologySpreadConstraints: []

# The chart adds these values to its own.
podAnnotations: {}
podLabels: {}
extraEnv: []
volumes: []
volumeMounts: []
