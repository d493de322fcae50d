# Two fans fail on the only node that has room for the guest of a dead node.
# The plan keeps that target, and names both faults where it asks for the approval.
# It would hurt if the approver did not know of them.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
mode approve
vm 201 on pve2 gib 80
vm 301 on pve3 gib 80
at 2m dies pve2
at 5m recovery off pve2 X
at 6m alarm pve1 FAN1
at 7m alarm pve1 FAN2
at 8m recovery progress pve2
at 9m recovery approve pve2
until 12m
expect says "fan FAN2 of pve1. Approving opens"
expect says "The target pve1 has 2 faults"
expect guest 201 runs on pve1
