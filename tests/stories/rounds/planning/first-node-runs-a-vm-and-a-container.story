# One node has no guest, one only a VM, and two have both kinds.
# The emptier of those two goes first.
# Otherwise the first soak would pass with no guest, or no container, on the new software.

nodes 4
rounds
vm 201 on pve2
stopped 202 on pve2
vm 301 on pve3
vm 302 on pve3
ct 303 on pve3
ct 304 on pve3
vm 401 on pve4
vm 402 on pve4
ct 403 on pve4
system all offers openssl 3.5.4-1
at 5s round plan "first: {soak: 2m}"
at 10s round begin "first: {soak: 2m}"
until 20m
expect journal node-done node=pve4 before journal node-done node=pve1
expect journal node-done 1 before journal drain-begins node=pve1
expect never warned anything before 10s
expect round 1 is finished
