# Three nodes with Ceph and three copies are healthy, and have HA, backups and room.
# The verdict is YES without a warning.
# The plan of a rolling update has none either.

nodes 3
ceph 2
rounds
vm 101 on pve1 ha
vm 102 on pve1
vm 201 on pve2 ha
vm 202 on pve2
vm 301 on pve3 ha
vm 302 on pve3
system all offers kernel 7.0.14-2-pve
at 1m check pve1
at 1m check pve2
at 2m round plan "soak: 2m"
until 3m
expect shown yes 2
expect says "7.0.14-2-pve"
expect never warned anything
