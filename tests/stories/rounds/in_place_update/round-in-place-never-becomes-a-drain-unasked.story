# A kernel appears after the first node, in an update that takes other packages without a question.
# pitlane asks all the same, once for both remaining nodes, with the container's restart in the plan.
# An approval of "no guest moves" would otherwise end in reboots.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
ct 302 on pve3
at 10s round begin "in_place: true" "order: [pve1]" "stop_on: [failure]" "first: {soak: 5m}"
after closed 10s system all offers kernel 7.0.14-2-pve
at 10m round show
at 11m round approve
until closed
expect never journal drain-begins before "round approve"
expect journal drain-begins
expect round 1 is finished
