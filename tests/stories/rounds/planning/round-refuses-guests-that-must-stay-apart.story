# An HA rule keeps three guests apart on three nodes.
# The rolling update is refused, because HA has no target for any of them.
# Otherwise the plan would say that no guest stops, and no node would be updated.

nodes 3
channels oncall ops
rounds
vm 101 on pve1 ha
vm 201 on pve2 ha
vm 301 on pve3 ha
apart spread 101 201 301
system all offers openssl 3.5.4-1
at 10s round begin
until 5m
expect round 1 is refused
expect cases 0
