# Everything switched on, for a cluster with Ceph.
image:
  repository: registry.example.org/pitlane
  digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
imagePullSecrets: [{name: registry}]
config:
  mode: approve
  self: {outside: true}
  proxmox:
    endpoints:
      - {node: pve1, url: "https://192.0.2.11:8006"}
      - {node: pve2, url: "https://192.0.2.12:8006"}
    token_file: /etc/pitlane/secrets/proxmox
    ca_file: /etc/pitlane/files/pve-root-ca.pem
  hand:
    members:
      - {node: pve1, address: 192.0.2.11}
      - {node: pve2, address: 192.0.2.12}
    key: /etc/pitlane/secrets/hand
    known_hosts: /etc/pitlane/files/known_hosts
  backup_servers: [{server: 192.0.2.50, token_file: /etc/pitlane/secrets/backup-server}]
  ceph: {setup: hyperconverged}
  prometheus: {url: "http://prometheus.monitoring.svc:9090"}
  alertmanager: {urls: ["http://alertmanager.monitoring.svc:9093"]}
  public: {provider: Example Hosting, url: "https://status.example.org", mail: help@example.org}
  notify:
    channels:
      oncall: {webhook: "https://oncall.example.org/pitlane"}
      ops: {smtp: {host: mail.example.org, from: pitlane@example.org, to: [ops@example.org]}}
    page: [oncall]
    tell: [ops]
  budgets: {nodes_out_max: 1}
  store: {backup: {dir: /var/backups/pitlane}}
policies:
  fan.yaml: |
    policy: fan
    match: ['alarm_class="fan"']
    confirm: {steady_for: 10m, or_episodes: 3, within: 1h, clears_after: 30m}
    respond: {action: drain, mode: approve, time_box: 4h}
    work_order: {title: "{{ node }}: {{ component }} failing", checklist: [clean the fan]}
    prove: {soak: 2h, checks: [alerts_clear, node_services]}
files:
  pve-root-ca.pem: |
    -----BEGIN CERTIFICATE-----
    -----END CERTIFICATE-----
  known_hosts: |
    192.0.2.11 ssh-ed25519 AAAA
secrets: {existingSecret: pitlane, tokensKey: tokens.yaml}
tls: {existingSecret: pitlane-cert}
log: {format: text, level: debug}
persistence: {size: 5Gi, storageClass: fast, accessModes: [ReadWriteOncePod], annotations: {backup: daily}}
service: {type: LoadBalancer, port: 443, annotations: {team: platform}}
publicService: {type: LoadBalancer, port: 80}
ingress:
  enabled: true
  className: nginx
  annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}
  host: pitlane.example.org
  tlsSecret: pitlane-example-org
  controllerNamespace: ingress-nginx
networkPolicy:
  enabled: true
  from: [{ipBlock: {cidr: 198.51.100.0/24}}]
  # Nodes that config does not name.
  egress:
    - to: [{ipBlock: {cidr: 192.0.2.0/24}}]
      ports: [{port: 8006, protocol: TCP}]
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
  bearerTokenSecret: {name: pitlane-read, key: token}
serviceAccount: {annotations: {team: platform}}
podAnnotations: {team: platform}
podLabels: {team: platform}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: control, operator: Exists, effect: NoSchedule}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: metal, operator: Exists}]}]
priorityClassName: system-cluster-critical
extraVolumes: [{name: backups, persistentVolumeClaim: {claimName: pitlane-backups}}]
extraVolumeMounts: [{name: backups, mountPath: /var/backups/pitlane}]
extraEnv: [{name: RUST_BACKTRACE, value: "1"}]
