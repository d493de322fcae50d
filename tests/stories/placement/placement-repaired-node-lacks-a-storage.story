# After the technician's work the node boots without its shared storage.
# It is not proved, and no guest returns to it.
# When the storage is back the proof begins, and the case closes.

nodes 3
soak 1m
containers restart
ct 101 on pve1
at 1m ask drain pve1 yes
after handed-over 10s storage ceph-vm dies on pve1
after handed-over 1m ask done
after handed-over 8m storage ceph-vm works on pve1
until closed
expect never journal proved before "ceph-vm works"
expect journal proved
expect never migrate any to pve1 before "ceph-vm works"
