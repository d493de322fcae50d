# Guest 100 of recovery.first has its disk on Ceph, so it cannot outlast the nodes.
# The plan says so, and that it lacks "Start at boot".
# It is shut down after all other guests.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 100 on pve1 noboot
vm 101 on pve2
startup 101 order 1
recovery first 100
at 10s ask cluster stop power-off
until cluster-stopped
expect says "move its disks to a local storage"
expect says "of recovery.first lacks"
expect did shutdown on=101 before did shutdown on=100
expect no guest was harmed
