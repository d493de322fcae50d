# A rule of HA ranks their own node highest for all containers of the second node.
# pitlane requests none of their moves.
# Otherwise HA would take the container back at once, and it would restart four times.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2 ha
ct 202 on pve2 ha
ct 203 on pve2 ha
ct 204 on pve2 ha
ct 205 on pve2 ha
ct 206 on pve2 ha
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
prefers home201 201 on pve2
prefers home202 202 on pve2
prefers home203 203 on pve2
prefers home204 204 on pve2
prefers home205 205 on pve2
prefers home206 206 on pve2
at 10s round begin "order: [pve1, pve2]"
until 40m
expect migrate 201 to pve2 1
expect never journal leaves guest=201
expect round 1 is finished
expect guests as before
