# An OSD is down, then another node is offline, then a service of the node itself has stopped.
# Nothing is installed until all of that is over.
# A package that harms the node would otherwise meet a cluster that cannot take its guests.

nodes 4
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
ceph 1
at 5s osd 2 fails
at 10s round begin "in_place: true" "nodes: [pve1]"
at 2m dies pve4
at 3m osd 2 recovers
at 4m round show
at 5m service pve1 pvestatd stops
at 5m boots pve4
at 8m round show
at 9m service pve1 pvestatd runs
until closed
expect never did installation before "pvestatd runs"
expect did installation
