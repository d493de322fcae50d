# An operator drains the node on which pitlane is installed, and it stays off for a day.
# The order is approval enough. After the boot, pitlane keeps its changes until the work is reported as done.
# Otherwise guests would return to a server on which somebody still works.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2
vm 102 on pve2 ha
self node pve2
at 0s pitlane ends with its host
at 1m ask drain pve2 yes
at 10m technician opens pve2
at 24h technician closes pve2
at 1450m ask done
until closed
expect warned self-on-node
expect never migrate any to pve2 before "ask done"
expect guests as before
