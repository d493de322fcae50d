# Somebody starts Proxmox's guided restart of OSDs on pve3.
# The round takes no node out while its task runs.
# A second one, begun during the installation, holds the reboot back.

nodes 3
channels oncall ops
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 1s system pve3 restarts services for 120
at 10s round begin "nodes: [pve1]"
after handed-over 30s system pve2 restarts services for 120
until closed
expect never journal drain-begins before 2m
expect never did reboot within 119s of "pve2 restarts services"
expect round 1 is finished
