# Two nodes may be out. The drain of pve3 is approved just as that of pve2 is about to send its container there.
# The container waits for the next turn, and then gets another target.
# It would hurt if it were restarted on pve3, only to be restarted again when that node is emptied.

nodes 7
mode approve
budget nodes 2
helper allows 2
vm 101 on pve1 gib 20 ha
ct 202 on pve2
vm 401 on pve4 gib 20
vm 501 on pve5 gib 20
vm 601 on pve6 gib 20
vm 701 on pve7 gib 20
at 1m ask drain pve3
at 2m ask drain pve2 yes
after draining 0s ask case 1 approve
until 10m
expect never migrate 202 to pve3
expect case 1 is handed-over
