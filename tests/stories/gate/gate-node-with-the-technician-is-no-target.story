# A failed node boots during a pause while the technician has it, and another node dies.
# The second recovery takes a node that is in service.
# It would hurt if the guest went to the empty node, which may be switched off at any moment.

nodes 4
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
vm 401 on pve4
at 2m dies pve1
at 5m recovery off pve1 X
at 6m recovery approve pve1
at 8m ask pause drill
at 9m boots pve1
at 14m dies pve4
at 17m recovery off pve4 X
at 18m recovery approve pve4
at 19m ask resume
until 22m
expect guest 401 runs on pve3
