# pitlane runs in guest 100, on a local disk of pve1.
# It never shuts that guest down, and switches pve1 off after the other nodes, which ends its own process.
# An hour later the boot starts its guest, and it starts the cluster from what it had stored.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 100 on pve1 disk 8
vm 101 on pve1 ha noboot
vm 102 on pve2 noboot
self guest 100
at 0s pitlane ends with its host
at 10s ask cluster stop power-off
at 1h power returns
at 1h2m ask cluster start
until closed
expect never did shutdown on=100
expect did node_shutdown on=pve2 before did node_shutdown on=pve1
expect did node_shutdown on=pve3 before did node_shutdown on=pve1
expect says "pitlane's host goes off" before "power returns"
expect never did node_shutdown after "power returns"
expect never did start on=100
expect guests as before
expect nothing held
expect ha is armed
