# A local disk fails in a cluster that has no Ceph.
# The verdict on replacing it: it names the decision that is needed, and asks nothing of Ceph.
# It would hurt if the operator were told to configure a Ceph that does not exist.

nodes 3
monitor proxmox
short-waits
at 0s hardware pve2 disk sda fails
at 5m status
until 6m
expect case 1 waits no-osd-on
expect never did anything
