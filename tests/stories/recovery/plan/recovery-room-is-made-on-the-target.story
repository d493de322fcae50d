# No node has memory for the guest of a dead node, until a person stops a guest on the planned target.
# The guest is planned again, approved and recovered there.
# It would hurt if the plan kept a shortage that is over.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve1 gib 80
vm 201 on pve2 gib 80
vm 301 on pve3 gib 80
at 2m dies pve2
at 5m recovery off pve2 X
at 6m human stops 101
at 8m recovery approve pve2
until 12m
expect guest 201 runs on pve1
