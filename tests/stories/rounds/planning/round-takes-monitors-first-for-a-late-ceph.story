# New Ceph packages appear after the plan was made, whose first node has no monitor.
# Once the changed plan is approved, a node with a monitor goes first.
# It would hurt if the nightly refresh of the package lists let OSDs run a newer version than the monitors.

nodes 4
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round start
at 30s round show
at 40s system all offers ceph-osd 18.2.8-pve1
at 3m round approve
at 4m round approve
at 270s round show
until 5m
expect journal drain-begins node=pve1
expect journal drain-begins 1
