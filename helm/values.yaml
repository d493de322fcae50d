# Every key is checked against values.schema.json. README.md says what has to exist beforehand.

image:
  # There is no published image: README.md tells how to build one.
  repository: pitlane
  # The chart's appVersion if empty.
  tag: ""
  # sha256:… comes before the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# pitlane.yaml, as docs/reference/configuration.md describes it, without the keys that the chart sets itself: state, policies, kill_file, log,
# and listen, tls and tokens_file of http. Secrets are files below /etc/pitlane/secrets, other files below /etc/pitlane/files.
config:
  mode: observe
  # Where pitlane itself runs; mode act needs it. Outside of the cluster that it maintains, or a guest or node of it.
  # self: {outside: true}           # or {vmid: 105}, or {node: pve1}
  # The address in links to the web UI and the job sheets; https://INGRESS.HOST if the ingress is enabled.
  # http: {public_url: "https://pitlane.example.org"}
  # proxmox:
  #   endpoints: [{node: pve1, url: "https://192.0.2.11:8006"}]
  #   token_file: /etc/pitlane/secrets/proxmox
  #   ca_file: /etc/pitlane/files/pve-root-ca.pem

# Policies, calendars and their tests, file name → contents. Empty: the shipped policies.
policies: {}

# Files without secrets, name → contents: pve-root-ca.pem, known_hosts, ceph.conf.
files: {}

secrets:
  # A Secret that exists already. Its keys become files in /etc/pitlane/secrets: tokens.yaml, proxmox, hand, …
  existingSecret: pitlane-secrets
  # The key that holds the tokens file.
  tokensKey: tokens.yaml

tls:
  # A Secret of the type kubernetes.io/tls. Tokens never travel in the clear, so this is not optional.
  existingSecret: pitlane-tls

log:
  format: json
  # As PITLANE_LOG.
  level: info

persistence:
  size: 1Gi
  # The cluster's default class if empty. It must be a disk: a network file system is refused.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  annotations: {}

service:
  type: ClusterIP
  port: 9690
  annotations: {}

# The status page and the customers' pages; it exists if config has a section public.
publicService:
  type: ClusterIP
  port: 9691

ingress:
  enabled: false
  className: ""
  # The service speaks TLS; tell your controller so.
  annotations: {}
  host: ""
  tlsSecret: ""
  # Where the controller runs: the network policy lets it in.
  controllerNamespace: ""

networkPolicy:
  enabled: false
  # Who may come: peers as Kubernetes writes them. Empty: anybody in the cluster. Otherwise also the namespaces of Prometheus and
  # Alertmanager, if config names them as services of this Kubernetes (NAME.NAMESPACE.svc).
  from: []
  # Where pitlane may go: egress rules as Kubernetes writes them. Empty: anywhere. Otherwise also DNS and whatever config names;
  # add the nodes that it does not name.
  egress: []

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret with a token of the role read; it has to lie in the namespace of this release.
  bearerTokenSecret: {name: "", key: token}
  # The name that the certificate carries; NAME.NAMESPACE.svc if empty.
  serverName: ""
  insecureSkipVerify: false

serviceAccount:
  annotations: {}

podAnnotations: {}
podLabels: {}
# Ids that own nothing else.
runAsUser: 10001
runAsGroup: 10001
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# More volumes and their mounts, as Kubernetes writes them; for example a second disk for config.store.backup.dir.
extraVolumes: []
extraVolumeMounts: []
# More variables for the process, as Kubernetes writes them. Never secrets in plain.
extraEnv: []
