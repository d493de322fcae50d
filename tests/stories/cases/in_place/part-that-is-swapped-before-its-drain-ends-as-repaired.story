# A fan is swapped while its drain waits for approval, and nobody tells pitlane.
# Its sensor starts the health checks, and the case ends as a repair.
# It would hurt if an operator were called for a server that is sound.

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
after preparing 2m hardware pve2 fan FAN3 good
until closed
expect never did anything
expect never paged
expect journal part-reads-good
expect journal closed ending=served
