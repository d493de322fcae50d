# A person starts a large guest on the only target before the plan is approved.
# The plan says that memory is lacking.
# It would hurt if it offered commands that overfill the node.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve1 gib 80
vm 201 on pve2 gib 80
vm 301 on pve3 gib 80
at 10s human stops 101
at 2m dies pve2
at 5m recovery off pve2 X
at 6m human starts 101
at 8m recovery plan pve2
until 9m
expect says "pitlane cannot bring it back: pve1 lacks"
