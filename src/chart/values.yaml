# The manual explains the procedures, on its page "Kubernetes".

# The name of the cluster, and the start of the names of its objects. Below, it is "raft". It cannot change later.
# By default it is the name of the release. In a dependency, "-rxraft" or nameOverride is added.
fullnameOverride: ""
nameOverride: ""

# Only for the condition of a parent chart, such as rxraft.enabled.
enabled: true

# 3, 5 or 7. Before you lower it, remove the highest nodes with `rxraft remove`.
voters: 3

# A server from `dotnet new rxraft-server`, or any program that calls AddRaft with the section Raft, and AddOperatorServer.
image:
  repository: rxraft-server
  tag: ""                 # by default the version of the chart
toolImage:
  repository: rxraft
  tag: ""
imagePullSecrets: []

# Who may do what. A client that is not listed may do nothing. The state machines are workers (also for jobs), locks, settings and main.
#   shop: { write: [workers, locks], read: [settings] }
#   ada: { operator: true }
#   billing: { write: [{ own: payroll }] }      for a state machine of your own image
clients: {}

# The secrets raft-nodes, raft-client-chart and raft-client-NAME each have tls.crt, tls.key and ca.crt. Either you create them, or:
certManager:
  enabled: false
  issuerRef: {}           # by default the chart creates an authority. Everybody who may use that issuer can become a node

# A bundle of trusted authorities instead of each ca.crt, so that an authority can get a new key. Name a ConfigMap or a secret.
authorities:
  configMap: ""
  secret: ""
  key: ca.crt

# Fixed after the first start. To grow the volumes, edit each claim.
storage:
  size: 2Gi
  className: ""

backup:
  enabled: true
  schedule: "17 2 * * *"
  timeZone: Etc/UTC
  keep: 14
  follow: false           # a continuous backup instead of the schedule. It needs room for all commands of keepDays
  keepDays: 7
  size: 5Gi
  className: ""
  existingClaim: ""       # instead of the claim raft-backups, which outlasts the release

# The data is in the directory generation-N of each volume. Raise it with each restore, and keep it. The old data stays,
# but once the restored cluster has served, the voters refuse to start with it.
generation: 1

# While a file is named, the voters are stopped, and a job restores that backup into the volume of one node.
restore:
  file: ""                # or "continuous"
  to: ""                  # the index of the last entry, or a time with its zone. By default all entries are restored
  node: 1                 # its volume must be in the zone of the backups

# With "required", no two voters share a machine. "preferred" is for a demo on fewer machines.
spread: required

resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 512Mi }

# For how many seconds a pod delays its stop while the cluster still needs it.
stopDelaySeconds: 60

# The pause between two restarts. DNS may give clients the old address of a pod for 30 s.
minReadySeconds: 35

# Use 0.0.0.0 where the kernel has no IPv6.
listenAddress: "[::]"

# The port of /metrics, or of the API in your own image. The service raft-http leads to it.
httpPort: 8080

# A PodMonitor for /metrics, and the alert rules of alerts.yml. They need the Prometheus Operator.
monitoring:
  enabled: false
  labels: {}              # the labels by which your Prometheus selects both, such as release: prometheus

# For the jobs that back up, restore and check. Their pods also get the top-level podAnnotations and podLabels.
# For the same key, the value here wins.
jobs:
  annotations: {}
  labels: {}
  podAnnotations: {}
  podLabels: {}

# As in the specification of a pod. Further options of the nodes are variables, such as Raft__HoldUpgrades.
env: []
envFrom: []
volumes: []
volumeMounts: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
serviceAccountName: ""
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
