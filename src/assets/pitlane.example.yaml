# An example configuration of pitlane with the most common keys. docs/reference/configuration-keys.md lists all keys and their defaults.
mode: observe                       # observe, approve or act; a policy may be stricter
state: /var/lib/pitlane             # the database; only this program writes here
policies: policies                  # a directory; without this key: the shipped policies
# kill_file: /run/pitlane/stop      # while this file exists, nothing new is started
self: {outside: true}               # where pitlane runs: {vmid: N}, {node: NAME} or {outside: true}; mode act needs it
# log: text                         # or json; the level comes from PITLANE_LOG

proxmox:
  endpoints:                        # one is enough, see docs/reference/configuration.md; asked in this order
    - {node: pve1, url: "https://192.0.2.11:8006"}
    - {node: pve2, url: "https://192.0.2.12:8006"}
    - {node: pve3, url: "https://192.0.2.13:8006", certificate_name: pve3.example.org}   # for an ACME certificate
  token_file: secrets/proxmox       # or token_env: NAME
  ca_file: pve-root-ca.pem          # for nodes that no authority vouches for, fingerprints: {pve1: ["AB:CD:…"]}
  # maintenance_api: false          # true: HA maintenance through the API of Proxmox VE 9.3; needs Sys.Modify on /

hand:                               # the helper; asked in this order, and never on the node being drained
  members:
    - {node: pve1, address: 192.0.2.11}
    - {node: pve2, address: 192.0.2.12}
    - {node: pve3, address: 192.0.2.13}   # port: 22
  key: secrets/hand
  # work_key: secrets/work          # a second key, for rolling updates: docs/reference/permissions.md#the-keys-for-updates-and-restores
  # restore_key: secrets/restore    # a third key, for restore tests and recoveries: docs/reference/permissions.md#the-keys-for-updates-and-restores
  known_hosts: known_hosts
  # user: root

# The helper lists the backups. With an audit-only token, pitlane asks a Proxmox Backup Server directly: docs/reference/permissions.md#backups
# backup_servers: [{server: 192.0.2.50, token_file: secrets/backup-server}]

ceph:
  setup: hyperconverged             # none: no Ceph; external: no OSD on the nodes
  # client: {keyring: secrets/ceph.client.pitlane.keyring}   # a local client instead of the helper: docs/reference/ceph.md

prometheus:
  url: "http://127.0.0.1:9090"      # sensors are read from here
  # token_file: secrets/prometheus  # a bearer token, one line; or user: NAME and password_file: FILE. Needs https, except on loopback
  # headers: {X-Scope-OrgID: lab}   # sent with each query, for Mimir or Thanos
  # ca_file: ca.pem                 # trusted authorities, instead of the system's; or the server's own certificate
  # fingerprint: "AB:CD:…"          # instead: the SHA-256 of the only certificate that it may show
  # cert_file: pitlane.pem          # pitlane's own certificate, if the server asks for one
  # key_file: secrets/pitlane.key   # … and its key

alertmanager:                       # asked which alerts fire; without this section only deliveries count
  urls: ["http://127.0.0.1:9093"]   # every Alertmanager instance
  receiver: pitlane                 # as in docs/integrations/alertmanager.md; without it all alerts are read
  # token_file: secrets/alertmanager  # or user: NAME and password_file: FILE
  # headers, ca_file, cert_file, key_file as above; fingerprints: ["AB:CD:…"]
  # silences:                       # off by default, see docs/integrations/alertmanager.md; needs `name`
  #   for: 30m                      # 10m to 4h; renewed while the node is out
  #   alertnames: [NodeDown, TargetDown, CephOSDHostDown]   # whole names, no patterns
  #   label: node                   # the label with the node's name; default: the first of mapping.node_labels

# bmc:                              # management controllers: parts, sensors, locate LED
#   nodes:
#     pve1: {redfish: "https://192.0.2.21", user: pitlane, password_file: secrets/bmc, fingerprint: "AB:CD:…"}
#     pve2: {ipmi: 192.0.2.22, user: pitlane, password_file: secrets/bmc, workarounds: [opensesspriv]}

# monitor:                          # watch the hardware without Prometheus: docs/reference/hardware-monitoring.md
#   proxmox: true                   # disks, ZFS pools and Ceph's device warnings
#   bmc: true                       # fans, power supplies, temperatures, memory and the event log of the BMCs above
#   ignore: [{node: pve2, part: PS2}]

notify:                             # who is paged, and who is informed: docs/integrations/notifications.md
  channels:
    oncall: {webhook: "https://oncall.example.org/pitlane"}   # token_file, ca_file, … as above
  page: [oncall]
  tell: [oncall]

# name: lab                         # of this cluster, in tickets and silences; do not change it later
# tickets:                          # work orders in your ticket system, too: docs/integrations/ticket-systems.md
#   kind: rt

http:
  listen: 127.0.0.1:9690            # another address needs tls: {cert: …, key: …}
  tokens_file: tokens.yaml          # pitlane token add writes it
  # people: [{name: alice, logins: ["proxmox:alice@pve"]}]   # which logins are one person: docs/integrations/sign-in.md
  public_url: https://pitlane.example.org:9690     # for links in notifications and work orders

# sign_in:                          # signing in besides tokens: docs/integrations/sign-in.md
#   proxmox:                        # with a Proxmox account; in a fleet, add cluster: NAME
#     roles:                        # the first entry that applies counts; in a fleet, it may have clusters: [NAME]
#       - {group: operators, role: operate}
#       - {privilege: Sys.Audit, role: read}
#   oidc:                           # with OpenID Connect; needs http.public_url
#     issuer: https://login.example.org/realms/staff
#     client_id: pitlane
#     client_secret_file: secrets/oidc   # and ca_file, as above
#     label: single sign-on
#     scopes: [profile]
#     name_claim: preferred_username
#     groups_claim: groups
#     assume_email_verified: false  # true: the claim email counts without email_verified
#     roles:
#       - {group: operators, role: operate}

# jobs:                             # for the technician's job sheet
#   phone: +44 1632 960123          # whom the technician calls
#   machines:
#     pve1: {place: "hall B, rack 14, unit 22", serial: 5N81-4D0W}
#   machines_file: machines.csv     # the same from a spreadsheet
#   confirm_power_off: true         # a technician may confirm on the sheet that a failed node is off

mapping:                            # from an alert's labels to a node
  # node_labels: [node, nodename, hostname, pve_node]
  map: {"198.51.100.11": pve1}      # BMC address or chassis serial → node
  # clusters: [lab]                 # further values of the label `cluster` that mean this cluster, beside `name`
  # domains: [example.org]          # further domains of the nodes, beside those of proxmox.endpoints

# public:                           # the status page and the customers' pages; off without this section
#   provider: Example Hosting
#   url: https://status.example.org # where customers reach the listener
#   mail: help@example.org
#   phone: +44 1632 960 100
#   logo_file: logo.svg             # or a PNG file
#   listen: 127.0.0.1:9691
#   tls: {cert: status.pem, key: status.key}   # not needed behind a proxy
#   zone: Europe/Berlin             # default: UTC
#   language: en                    # en, fr, de, or one of `texts`
#   texts: texts                    # a directory with your changes to the texts
#   other_languages: [fr, de]
#   services: [Virtual servers, Storage, Network]
#   copy:                           # static files at another site: see docs/how-to/status-page.md
#     url: https://status.example.net
#     pull: rsync -rc status.example.net:/srv/status/ .
#     push: rsync -rc --delay-updates . status.example.net:/srv/status/
#     timeout: 1m

# customers:                        # who owns the guests, and is notified of maintenance: docs/how-to/maintenance-windows.md; needs public
#   file: customers.csv
#   mail: [relay]                   # channels of notify that have smtp

budgets:                            # they stop new drains, never a return to service
  nodes_out_max: 1                  # nodes out at once, for any reason; more than 1 with HA: see docs/reference/permissions.md#helper
  drains_per_day_max: 2
  attempts_per_node: {max: 3, within: 30d}   # drains of one node by alerts; after that a person decides
  nodes_alarming_max: 3             # more at once is the room or the power, not a broken part
  # spare_nodes: [pve5, pve6]       # nodes that are meant to be off do not count as out
  # domains: {pve1: feed-a, pve2: feed-b}   # at most one node of each may be out

limits:
  # fresh_for: 15s                  # older readings do not count; 2m at most
  # empty_apart: 12s                # between the two polls that confirm an empty node; not less
  # clean_for: 10s                  # placement groups must be clean for so long before noout is cleared
  # migration_max: 1h               # a longer migration is cancelled; 1m or more
  # migration_tries_max: 3
  # ha_stuck_after: 90s             # an HA guest that has not moved by then is reported
  # ha_return_within: 3m            # after HA maintenance; then pitlane asks HA for the guests that are not back
  # step_for: 1m                    # a step that has not begun by then is dropped
  # proof_patience: 30m             # how long a check that can pass by itself may fail after "done"
  # turn_busy: 10s                  # the poll interval while a case is open
  # turn_quiet: 1m                  # … while none is open
  # ceph_benign: [OSD_BACKFILLFULL] # further health codes that do not stop a drain; see docs/reference/ceph-health-codes.md
  # backup_max_age: 36h             # another value replaces the backup jobs' schedules
  # replication_max_lag: 1h         # another value replaces the replication jobs' schedules
  # restore_rate: 100MiB            # bytes per second of a restore, where neither a restore test nor recovery.rates gives one
  # require_backup: false           # true: every guest needs a good backup before the node may leave

recovery:                           # see docs/how-to/recovery-readiness.md
  trial_every: 7d                   # how often you are reminded to run a restore test
  # rates: [{from: pbs, to: tank, rate: 200MiB}]
  # first: [100, 102]               # guests that the recovery itself needs
  # served_by: {pbs: 105}           # the guest that serves a storage
  # served_by_node: {tank: pve1}    # the node that serves a storage; see docs/reference/preflight-checks.md
  # served_outside: [san]           # storages that depend on no node or guest
  # back_within: 4h                 # a guest that needs longer has a red recovery status
  # promised: {acme: 30m}           # the same for one customer's guests
  # accept: [900]                   # guests whose recovery status is never red
  # accept_backup_privileges: true  # no warning about the two privileges that listing backups takes
  # enabled: true

# updates:                          # see docs/how-to/scheduled-updates.md; needs hand.work_key
#   schedules:
#     - {name: monthly, every: second Tuesday, when: nights, standing_approval: {changes: [packages, kernel]}}

packing:
  # cpu_overcommit: 4               # vCPUs for each thread; without it, no limit
  # memory_overcommit: 1            # configured memory of guests for each byte of a node; real use always has to fit
  # reclaimable_memory: 0           # of each node: listed as in use, but given up for guests (ZFS's cache)
  # node_reserve: 2GiB              # memory that each node keeps
  # guest_overhead: 256MiB          # for each VM, in addition to its memory,
  # guest_overhead_percent: 2       # and this part of its memory
  # hugepages: {pve1: 96GiB}        # memory that nodes reserve as huge pages
  # every_node_offers: [/dev/dri]   # guest settings and paths that work on every node
  # slots_out: 3                    # migrations at once from one node
  # slots_in: 2                     # migrations at once to one node; unless set, slots_out on the way back
  # nic_mbps: 10000                 # the migration network; default: as measured, or 1000
  # nics_mbps: {pve4: 25000}        # nodes with another speed
  n_plus_one: preferred             # required, preferred (warns) or off

store:
  backup:                           # off without this section
    dir: /var/lib/pitlane/backups   # better on another disk: see docs/reference/configuration.md
    # every: 24h
    # keep: 14                      # backups to keep
  # keep: {closed_cases: 400d, journal: 400d}  # default: forever; at least 400d
  # postgres: …                     # several instances, one database: docs/reference/multi-cluster.md
