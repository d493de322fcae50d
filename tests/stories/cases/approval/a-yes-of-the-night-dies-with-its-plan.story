# Agreed to at night; before the window opens a colleague puts another guest on the node.
# The approval that waits for the window: it is bound to its plan, at seven as at night.
# It would hurt if a yes for two guests moved three in the morning.

nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
mode approve
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
vm 105 on pve1
at 1m alarm pve2 FAN3
at 20m ask approve
at 30m human moves 105 to pve2
at 45m status
until 46m
expect journal approval-void
expect never did anything
