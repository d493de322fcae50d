# An update is to leave the containers, and HA's balancer is on.
# The plan says that they may restart again.
# Otherwise it would promise what HA does not keep.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 102 on pve1
vm 201 on pve2
ct 202 on pve2 ha
auto-rebalance
system all offers kernel 7.0.14-2-pve
at 5s round plan "leave_containers: true"
until 1m
expect says "may move and restart the containers that are left"
