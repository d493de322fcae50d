# Somebody says "done" before the drain of a node with a dead fan is approved, first in error and then rightly.
# The health checks decide each time, and the first failure brings the request for approval back.
# It would hurt if the word alone closed the case, or "done" were refused.

nodes 3
ceph 2
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
vm 101 on pve2 ha
vm 102 on pve2
ct 103 on pve2
at 1m hardware pve2 fan FAN3 critical
after preparing 1m ask done "looked at it"
at 15m hardware pve2 fan FAN3 good
at 15m ask done "new fan"
until closed
expect never did anything
expect journal proof-broken 1
expect journal proved 1 after 15m
expect journal closed ending=served
