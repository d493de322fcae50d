# The quorum device's server runs on pve1 itself, and later in a guest of pve2 that cannot move.
# Either way its vote would go with the node, which is one of two.
# The verdict for that node is NO.

nodes 2
qdevice 1
recovery rate pbs 100
vm 101 on pve1
vm 201 on pve2
immovable shut-down
ct 200 on pve2 device mp0
address 200 10.50.0.9
address pve1 10.50.0.1
qdevice host 10.50.0.1
at 1m check pve1
at 2m qdevice host 10.50.0.9
at 3m check pve2
until 4m
expect shown no node=pve1 wait=quorum-server-on-node
expect shown no node=pve2 wait=quorum-server-on-node
