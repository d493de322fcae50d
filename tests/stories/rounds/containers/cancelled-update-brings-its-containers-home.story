# An update that leaves the containers is cancelled during the drain of its second node.
# That node's containers come home, also the one whose move pitlane had requested of HA.
# Otherwise a cancellation would not undo the drain.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 102 on pve1
vm 201 on pve2
ct 202 on pve2 ha
ct 203 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "leave_containers: true"  "order: [pve1, pve2]"
after case-2:draining 20s round stop
until 30m
expect migrate 202 to pve1
expect did upgrade 1
expect round 1 is stopped
expect guests as before
