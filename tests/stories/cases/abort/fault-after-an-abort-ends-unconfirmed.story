# An alert fires for four minutes after a drain was aborted.
# The guests return when it has ended.
# It would hurt if a brief alert kept the node out of service.

nodes 3
action drain for psu
soak 1m
mode approve
channels pager ops
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
at 5m ask abort "not today"
at 6m alarm pve2 psu:PS1
at 6m10s ask hands-off
at 10m clears pve2 psu:PS1
until 15m
expect never migrate any to pve2 before 10m
expect guests as before
expect nothing held
