# During a pause, a recovery to pve1 and a drain of pve1 are both approved. Then pitlane is resumed.
# The guest is recovered first, and the drain then moves it with the others.
# Otherwise it would be started on a node that is being emptied.

nodes 5
channels pager ops
budget nodes 2
recovery rate pbs 100
restore-script
vm 101 on pve1 gib 1
vm 201 on pve2
vm 301 on pve3
vm 401 on pve4
vm 501 on pve5
at 30s ask pause drill
at 1m dies pve5
at 4m recovery off pve5 X
at 5m recovery approve pve5
at 6m ask drain pve1 yes
at 8m ask resume
until 12m
expect says "guest 501 is on its way to pve1"
expect never migrate 101 from pve1 before 490s
