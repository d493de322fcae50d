# A drain is aborted near its time limit, and a later fault turns the case into a repair.
# The limit starts again.
# It would hurt if the earlier work used up the repair's time.

nodes 3
action drain for psu
mode approve
channels pager ops
time-box 1h
on-overrun back-out
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
at 50m ask abort "not today"
at 51m alarm pve2 psu:PS1
at 51m10s ask hands-off
until 75m
expect never paged after 57m
expect never migrate any to pve2
