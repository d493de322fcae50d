# Some placement groups would stop without this OSD.
# The verdict for one disk, on exactly its OSDs.
# It would hurt if the technician were sent to a disk that is still needed.

nodes 3
ceph 2
soak 2m
pool small size 2 min 2
vm 102 on pve2
at 1m alarm pve2 disk:sdb
at 20m status
until 30m
expect case 1 waits disks-needed
expect never did anything
