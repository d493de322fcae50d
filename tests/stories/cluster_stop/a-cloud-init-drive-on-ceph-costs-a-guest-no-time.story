# A slow guest has its disk on local storage, and only its cloud-init drive on Ceph.
# It needs that drive only to boot, so it keeps the time that its node would give it.
# With a plain poweroff it would shut down cleanly too.

nodes 3
ceph 2
cluster-stop allowed
vm 101 on pve1 disk 4
config 101 shared-cloudinit
startup 101 down 300 takes 240
at 20s ask cluster stop within 5m
until 7m
expect never did force_stop
expect no guest was harmed
