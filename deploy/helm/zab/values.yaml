# The number of voters, which should be odd. To change it after installation, see docs/install.md.
replicas: 3

# Build the image with deploy/Dockerfile. ZooKeeper's official image lacks the /livez and /readyz probes.
image: zab:0.1.0

# The pause between two servers during a rolling update. It must not be shorter than the cluster's DNS cache time.
minReadySeconds: 30

storage:
  size: 10Gi
  # An empty name selects the default storage class. Every write waits for an fsync on this volume.
  className: ''

resources:
  requests: { cpu: 500m, memory: 512Mi }
  # The whole data tree is in memory. Sending a snapshot to another server temporarily needs more memory.
  limits: { memory: 2Gi }

# Additional zoo.cfg settings, such as snapCount: 100000. See docs/configuration.md.
configuration:
  # These timeouts suit shared CPUs and network disks. Change them together, as in docs/operate.md#timeouts.
  tickTime: 1000
  initLimit: 60
  syncLimit: 5
  leaderSyncLimit: 20
  minSessionTimeout: 18000
  maxSessionTimeout: 40000

# The servers refuse volumes with another id. If it is empty, the id is <namespace>.<release>.
# After a restore, set it to the id that `zab restore` printed.
ensembleId: ''

# If true, the pods mount their volumes but run no server. See docs/install.md#restore-in-kubernetes.
maintenance: false

# The name of a Secret with the key `sessionSecrets`. If the name is empty, the chart generates <release>-sessions.
# Set it if you render the chart without a cluster, as Argo CD does. Otherwise, each rendering has a new secret.
existingSessionSecret: ''

# Lists of NetworkPolicy peers that may connect. If `clients` is empty, any client may connect.
# If `monitoring` is empty, only the kubelet can reach the admin server (8080) and the metrics (7000).
networkPolicy:
  clients: []
  monitoring: []

# The image or the cluster chooses the user.
podSecurityContext:
  runAsNonRoot: true
  # This group makes the volume writable. On OpenShift, the chart omits this default.
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# The security context of the container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# The chart passes these values to the pod unchanged.
imagePullPolicy: ''
imagePullSecrets: []
serviceAccountName: ''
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
