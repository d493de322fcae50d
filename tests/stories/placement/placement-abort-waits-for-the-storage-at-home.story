# A drain is aborted while the node's shared storage is down, so no proof waits for it.
# HA's maintenance is kept, because HA would restart its container on a node where it cannot start.
# When the storage is back, the guests return.

nodes 3
containers restart
ct 101 on pve1 ha
vm 102 on pve1
# Without the tasks, the drain lasts until a second poll.
at 0s spoil PveTasks unreachable for 180
at 1m ask drain pve1 yes
after draining 45s storage ceph-vm dies on pve1
after draining 50s ask abort "wrong node"
after draining 9m storage ceph-vm works on pve1
until closed
expect never did maintenance_off before "ceph-vm works"
expect did maintenance_off
