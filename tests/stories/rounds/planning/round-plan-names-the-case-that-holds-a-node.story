# A round is planned while a technician has pve2, with noout and HA maintenance.
# Whose flags these are, and the forecast of a round that waits for that case.
# It would hurt if the plan advised clearing pitlane's own noout.

nodes 4
ceph 1
rounds
vm 101 on pve1
vm 201 on pve2 ha
system all offers kernel 7.0.14-2-pve
at 0s ask drain pve2 yes
after handed-over 10s round plan
after handed-over 20s round begin
after handed-over 1m round show
until 5m
expect waits other-case-first
expect says "case 1 holds noout and HA maintenance"
