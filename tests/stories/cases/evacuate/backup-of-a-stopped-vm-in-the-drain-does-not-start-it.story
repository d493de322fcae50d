# A stopped VM is yet to be moved when its backup begins, and Proxmox lists it as running.
# pitlane does not take that for a start by its owner.
# After the return, it is off as before.

nodes 3
ceph 2
soak 20s
vm 101 on pve2 gib 48
stopped 102 on pve2 noboot
# HA maintenance comes first, so no guest leaves in the first turn of the drain.
vm 900 on pve1 ha
at 1m ask drain pve2 yes
after draining 0s backup 102 300
after handed-over 1m ask done "checked"
until closed
expect never journal handed-over before 6m
expect never migrate 102 from pve2 before 6m
expect never did start
expect guests as before
