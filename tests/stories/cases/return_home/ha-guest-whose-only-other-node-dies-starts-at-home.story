# An HA guest may run on two nodes. One is drained, and the other dies.
# After the work, HA maintenance ends, so that HA can start the guest at home.
# It would hurt if the guest stayed down because the dead node's processor cannot be read.

nodes 5
channels pager ops
soak 10s
vm 101 on pve1 ha
vm 102 on pve1
strict pinned 101 on pve1 pve2
at 1m ask drain pve1 yes
at 5m dies pve2
at 310s ask done
until 15m
expect did maintenance_off
expect guest 101 runs on pve1
expect guest 102 runs on pve1
