# A fan fails on the target while a guest is restored, and a sound node has room.
# The start waits for a new approval, which names the fault.
# It would hurt if the guest started there unasked.

nodes 3
mode approve
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 8m alarm pve1 FAN1
at 14m recovery progress pve2
at 16m recovery approve pve2
until 20m
expect never journal guest-recovered before 16m
expect paged after 10m before 16m
expect says "fan FAN1 of pve1 began to fail after the approval"
expect says "The target pve1 has 1 fault"
expect guest 101 runs on pve1
