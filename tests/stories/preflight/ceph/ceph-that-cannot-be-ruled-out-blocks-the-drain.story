# Ceph is declared external, and for five minutes Proxmox cannot say whether the node has OSDs.
# The drain waits, and begins when Proxmox has confirmed the declaration.
# Otherwise a Ceph in trouble would be taken for no Ceph.

nodes 3
ceph declared external
vm 101 on pve2
at 5s spoil PveCeph unreachable for 300
at 10s ask drain pve2 yes
until 15m
expect waits cannot-see
expect never did anything before 5m
expect case 1 is handed-over
