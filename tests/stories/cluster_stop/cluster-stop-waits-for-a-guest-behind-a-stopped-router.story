# A router and a slow name server are both in recovery.first, and go down with their node.
# The router is off first, so that all nodes fall silent.
# pitlane does not call that safe before the other guest has had its time.

nodes 3
cluster-stop allowed
vm 100 on pve1 disk 4
vm 101 on pve1 disk 4
startup 101 takes 150
recovery first 100
recovery first 101
at 5s path needs 100
at 10s ask cluster stop within 3m
until cluster-stopped
expect never journal all-nodes-off before 3m
expect no guest was harmed
