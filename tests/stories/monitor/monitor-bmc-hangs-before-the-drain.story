# A fan fails, and its BMC hangs before the fault is confirmed.
# The verdict: an alert of the monitor needs a fresh reading.
# It would hurt if a node were drained on an old reading, or the silence of the BMC resolved the alert.

nodes 3
ceph 2
bmc
monitor proxmox bmc
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
at 1m hardware pve2 fan FAN3 critical
at 2m10s bmc pve2 hangs
at 14m status
at 15m bmc pve2 answers
until 17m
expect never journal drain-begins before "bmc pve2 answers"
expect journal drain-begins
