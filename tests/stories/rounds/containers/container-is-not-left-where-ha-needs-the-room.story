# An update leaves the containers. One would take the only room in which HA could restart the third node's large VM.
# It comes home.
# Otherwise the update would cost the cluster its reserve for a node's failure.

nodes 3 gib 64
rounds
vm 101 on pve1 gib 4
vm 201 on pve2 gib 24
ct 202 on pve2 gib 24
vm 301 on pve3 gib 44 ha
system all offers kernel 7.0.14-2-pve
at 10s round begin "leave_containers: true" "nodes: [pve1, pve2]" "order: [pve1]"
until 30m
expect journal not-left guest=202
expect says "HA would lack the room for the guests of pve3"
expect guests as before
