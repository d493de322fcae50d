# An update leaves the containers. One shares a bridge without ports with a VM, and HA's rules name two others.
# These come home, and the plan does not count them.
# Otherwise the first would be cut off from the VM, and HA would move the others back and forth.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 102 on pve1
interface all vmbr9 inner
vm 201 on pve2 bridge vmbr9
ct 202 on pve2 bridge vmbr9
ct 203 on pve2 ha
ct 204 on pve2 ha
vm 205 on pve2 ha
ct 206 on pve2
prefers home 203 on pve2
together pair 204 205
system all offers kernel 7.0.14-2-pve
at 5s round plan "leave_containers: true" "nodes: [pve1, pve2]"
at 10s round begin "leave_containers: true" "nodes: [pve1, pve2]"
until 30m
expect says "left on an updated node if one has room: guest 206."
expect guest 202 runs on pve2
expect guest 203 runs on pve2
expect migrate 203 to pve2 1
expect guest 204 runs on pve2
expect guest 206 runs on pve1
expect round 1 is finished
