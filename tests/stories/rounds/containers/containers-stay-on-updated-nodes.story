# An update leaves the containers, of which HA manages two. The plan without the option has offered it.
# The node with the fewest goes first. The others' containers move once, all VMs come home, and no node sends a notice.
# Otherwise every container would restart twice.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 102 on pve1
ct 103 on pve1 ha
vm 201 on pve2
vm 202 on pve2 ha
vm 203 on pve2
vm 204 on pve2
ct 205 on pve2
vm 301 on pve3
ct 302 on pve3
ct 303 on pve3 ha
system all offers kernel 7.0.14-2-pve
at 2s round plan "first: {soak: 1m}"
at 5s round plan "first: {soak: 1m}" "leave_containers: true"
at 10s round begin "leave_containers: true" "first: {soak: 1m}"
at 39m round report
until 40m
expect says "6 restarts instead of 10" 1
expect migrate any to pve3 1 after journal drain-begins node=pve3
expect journal left-there 4
expect guest 205 runs on pve2
expect guest 202 runs on pve2
expect guest 103 runs on pve2
expect guest 301 runs on pve3
expect told 1
expect never paged
expect round 1 is finished
