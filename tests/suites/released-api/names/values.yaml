cluster: shop
newStore: false
clusterDomain: cluster.local
ipv6: false
image:
  repository: ""
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
layout: ""
catalog:
  replicas: 3
  ids: {}
  storage: 20Gi
  storageClass: ""
  antiAffinity: required
  topologyKey: kubernetes.io/hostname
  minReadySeconds: 30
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
  service: {type: ClusterIP, port: 443, annotations: {}}
  names: []
  certificateSecret: ""
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []
podAnnotations: {}
podLabels: {}
podSecurityContext: {}
priorityClassName: ""
serviceAccount: {name: ""}
tls:
  generate: true
  days: 3650
  generation: 1
tokens:
  anyone: []
  file: ""
  admin: true
archive:
  url: ""
  recipients: []
  unencrypted: false
  keepDays: 30
  credentialsSecret: ""
  credentialsFileSecret: ""
  caSecret: ""
  certificateSecret: ""
  existingClaim: ""
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []
drill:
  schedule: ""
  identitySecret: ""
recovery:
  enabled: false
  from: archive
  identitySecret: ""
  args: []
monitoring:
  enabled: false
  rules: ""
  labels: {}
