# pve2 dies, and then a fan fails on pve1, the target of the plan.
# The guest is recovered on pve3.
# It would hurt if it were put on a faulty node while a sound one has room.

nodes 3
mode approve
channels oncall ops
recovery
restore-script
vm 201 on pve2
vm 301 on pve3 gib 32
at 2m dies pve2
at 5m recovery off pve2 X
at 6m alarm pve1 FAN1
at 8m recovery approve pve2
until 12m
expect guest 201 runs on pve3
