# A container's mount point on shared storage is included in backups after the last one, before pitlane first reads it.
# The recovery restores the root disk and attaches the intact volume.
# It would hurt if the container started with an empty data volume.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
ct 101 on pve2 disk 8
changed 101 9d ago disk mp0 added gib 10 on ceph-vm
changed 101 disk mp0 included
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery progress pve2
at 14m recovery approve pve2
until 20m
expect disk 101 rootfs is restored
expect disk 101 mp0 is intact
