# Two containers have a large mount point that is in no backup. A restore creates it empty, at its full size.
# The cards say so and count that room: 101 fits on its old storage, and 102 needs another.
# It would hurt if the restore filled the storage, or an empty directory were taken for the data.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2 disk 8
disk 101 gib 300
ct 102 on pve2 disk 8
disk 102 gib 600
at 1m recovery cards
at 1m recovery plan pve2
until 2m
expect says "101: restore from pbs to local-lvm"
expect says "102: restore from pbs to ceph-vm"
