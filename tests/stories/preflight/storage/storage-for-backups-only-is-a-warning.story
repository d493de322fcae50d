# pve1 serves a storage that only holds backups, at its second address, so those backups do not count.
# The configuration also names a server that the cluster does not have.
# All are warnings, and the node leaves.

nodes 3
address pve1 10.50.0.1
store dumps kind nfs server 10.50.0.1
served ceph-vm by node pve9
vm 101 on pve1
backup 101 on dumps aged 2h
at 10s ask drain pve1 yes
until 3m
expect warned storage-goes-offline
expect warned storage-server-missing
expect journal handed-over
