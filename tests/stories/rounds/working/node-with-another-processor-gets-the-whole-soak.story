# The second of three nodes has another processor than the first.
# It stays empty for ten minutes too, and only the third gets its guests after two.
# The first node's hour says nothing about other hardware.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
node pve2 level 4
at 10s round begin "soak: unset" "order: [pve1, pve2]"
until 50m
expect round 1 is finished
expect journal proof-begins case=2 soak=10m
expect journal proof-begins case=3 soak=2m
