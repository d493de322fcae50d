# An update leaves the containers. Two are replicated: one to the updated node, one to a node that is not.
# The first stays, and the second comes home, as the plan has said.
# Otherwise it would be down while its disks are copied, or stay on a node that is drained next.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 102 on pve1
vm 201 on pve2
ct 202 on pve2 disk 8
ct 203 on pve2 disk 8
replicates 202 to pve1 behind 5m
replicates 203 to pve3 behind 5m
system all offers kernel 7.0.14-2-pve
at 5s round plan "leave_containers: true" "order: [pve1, pve2]"
at 10s round begin "leave_containers: true" "order: [pve1, pve2]"
until 40m
expect says "left on an updated node if one has room: guest 202."
expect guest 202 runs on pve1
expect guest 203 runs on pve2
expect round 1 is finished
