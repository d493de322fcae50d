# The guests lie on Gluster, and on DRBD that the helper is too old to read.
# The plan of a round warns of both, and the cards are yellow.
# A plugin that is declared as outside gets no warning.

# Tests the check storage.
nodes 3
rounds
recovery rate pbs 100
shared linstor kind drbd
drbd helper-too-old
shared gluster kind glusterfs server pve1
shared pure kind purestorage
served pure outside
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
lies 101 on linstor
lies 102 on gluster
lies 103 on pure
system all offers kernel 7.0.14-2-pve
at 10s round plan "soak: 1m"
at 1m recovery cards
until 2m
expect says "storage linstor (drbd) may keep its data on the nodes"
expect says "yellow 102"
expect says "green 103"
