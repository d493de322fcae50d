# A colleague moves a guest onto the node while it is being drained.
# The plan: nothing outside it is moved, so the node is judged anew and the new plan says who goes.
# It would hurt if the drain hung for ever, or a guest were moved that nobody had agreed to.

nodes 3
ceph 2
mode approve
vm 101 on pve2 gib 8
vm 102 on pve2 gib 64 dirty 200
vm 105 on pve1
at 1m ask drain pve2
at 2m ask approve
after draining 20s human moves 105 to pve2
after draining 5m ask approve
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "firmware is new"
until closed
expect guest 105 runs on pve2
expect never migrate 105 from pve2 before 7m
expect migrate 105 from pve2
