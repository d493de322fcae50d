# A disk that read good stays in the list of Proxmox, and smartctl gets no answer from it.
# pitlane reads it again, raises an alert and opens a case.
# Otherwise a node with a dead disk would count as good.

nodes 3
ceph 2
monitor proxmox
vm 101 on pve2 ha
at 5m hardware pve2 disk sdb hangs
until 60m
expect cases 1
