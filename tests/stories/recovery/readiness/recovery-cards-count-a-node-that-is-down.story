# Five nodes carry Ceph, with three monitors.
# While one with a monitor is down, the next death stops Ceph.
# The cards are red until it is back.

nodes 5
ceph 1
recovery rate pbs 100
vm 101 on pve1
at 1m recovery cards
at 2m dies pve2
at 4m recovery cards
at 5m boots pve2
at 12m recovery cards
until 13m
expect says "red 101" after "dies pve2" before "boots pve2"
expect says "green 101" after "boots pve2"
