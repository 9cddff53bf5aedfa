# Guide: docs/operator/kubernetes.md.

# The name of the cluster, in certificates and metrics. It cannot change later.
cluster: shop
# true lets the replicas found a new, empty store, within 15 minutes of helm install. Upgrades ignore it.
# With tls.generate=false and tokens.admin=false, give the end of that time instead, as in "2030-01-31T18:00:00Z".
newStore: false
clusterDomain: cluster.local
# true for an IPv6 or dual-stack cluster: the servers listen on both families.
ipv6: false

image:
  # Required: where you have pushed the images of make images, as in registry.example/catalog-store.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# More of the layout, as TOML: first keys, then tables. See docs/operator/configuration.md.
layout: ""

catalog:
  # The number of replicas. It cannot change later.
  replicas: 3
  # The id of each pod whose volume was replaced, as in {"2": 4}. The others have their own number. The chart remembers these.
  ids: {}
  # To raise it later, follow the guide.
  storage: 20Gi
  # Default: the cluster's default class.
  storageClass: ""
  # required: each replica needs a node of its own. preferred: for trials on fewer nodes.
  antiAffinity: required
  topologyKey: kubernetes.io/hostname
  # How long a replica runs before it can be ready. A rolling update waits for that, so the other servers learn its new address.
  minReadySeconds: 30
  # For the memory, see docs/operator/planning.md.
  resources: {requests: {cpu: 250m, memory: 512Mi}}
  nodeSelector: {}
  tolerations: []

order:
  replicas: 2
  resources: {requests: {cpu: 100m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []

frontend:
  replicas: 2
  # LoadBalancer opens the store to the outside, with TLS and tokens.
  service: {type: ClusterIP, port: 443, annotations: {}}
  # Further host names or IP addresses for the generated certificate.
  names: []
  # A Secret of the type kubernetes.io/tls, with a certificate that browsers know.
  certificateSecret: ""
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []

# Added to all pods of servers.
podAnnotations: {}
# These four apply to all pods.
podLabels: {}
# Overrides the chart's settings, such as runAsUser, runAsGroup and fsGroup, which are 65532. null removes one, as OpenShift needs.
podSecurityContext: {}
priorityClassName: ""
# An existing account. Its token is not mounted.
serviceAccount: {name: ""}

tls:
  # false: you provide the Secrets NAME-tls-catalog, -order and -frontend, and archive.certificateSecret.
  generate: true
  days: 3650
  # Raise it to reissue all certificates. Servers reload them.
  generation: 1

tokens:
  # The rights that need no token, such as [browse].
  anyone: []
  # The text of a tokens.toml, which has only hashes: --set-file tokens.file=tokens.toml.
  file: ""
  # Whether the chart makes the token admin, which may do everything, in the Secret NAME-admin-token.
  admin: true

archive:
  # s3://bucket/prefix turns the archiver on. So does file:///archive, with existingClaim.
  url: ""
  # Public keys in the age format; or set unencrypted.
  recipients: []
  unencrypted: false
  keepDays: 30
  # A Secret with the variables for S3, such as AWS_ACCESS_KEY_ID.
  credentialsSecret: ""
  # A Secret whose key `credentials` is an AWS credentials file. Unlike variables, it can change without a restart.
  credentialsFileSecret: ""
  # A Secret whose key `ca.crt` has the authorities to trust for S3, in place of the public ones.
  caSecret: ""
  # A Secret with archiver.crt, archiver.key and ca.crt. Default: the generated one; with tls.generate=false, NAME-tls-operator.
  certificateSecret: ""
  # A PersistentVolumeClaim, which is mounted at /archive.
  existingClaim: ""
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []

# A CronJob that runs catalogctl archive verify, with a replica's resources.
drill:
  # A schedule, such as "@weekly", turns it on.
  schedule: ""
  # A Secret whose key `identity` is the archive's private key. Without it, an encrypted archive is only partly checked.
  identitySecret: ""

recovery:
  # true stops all servers, and runs a Job that stages the data on the first replica's empty volume.
  enabled: false
  # archive, or stdin for a backup that you send with kubectl attach.
  from: archive
  # A Secret whose key `identity` is the archive's private key.
  identitySecret: ""
  # More arguments of catalog-raft --recover, such as [--until, "2030-01-31T18:00:00Z"]. Refused unless enabled is true.
  args: []
  # A name, such as restore-1. The data on the volumes first moves to their folder before.NAME. Without it, the volumes must be empty.
  setAside: ""
  # The name of data that was set aside. It comes back, and nothing is restored.
  putBack: ""

# These need the Prometheus Operator.
monitoring:
  # A PodMonitor, with a token of its own.
  enabled: false
  # The text of a file of rules, for a PrometheusRule: --set-file monitoring.rules=deploy/monitoring/alerts.yml.
  rules: ""
  # The labels by which your Prometheus selects both.
  labels: {}
