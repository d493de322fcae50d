# The node that has taken a guest reboots without its storage, and the guest is down. Then the guest's own node is repaired.
# The guest returns stopped, and pitlane starts it there.
# Otherwise the case and the outage would each leave the start to the other, and the guest would stay down.

nodes 2
qdevice 1
channels oncall ops
soak 10s
containers restart
recovery rate pbs 200
vm 101 on pve1
ct 201 on pve2
at 1m ask drain pve2 yes
at 3m storage ceph-vm dies at-boot on pve1
at 4m dies pve1
at 5m boots pve1
at 12m ask done
until 20m
expect paged about outage before "ask done"
expect guest 201 runs on pve2
expect case 1 is closed
