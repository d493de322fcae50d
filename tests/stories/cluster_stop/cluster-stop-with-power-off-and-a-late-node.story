# Four nodes with Ceph and HA are stopped in reverse start order, and the node without a monitor goes off first.
# When the power is back, pve3 comes three minutes late. pitlane names it, and nothing is fenced or moved.
# The guests start in order once Ceph is active, then noout is cleared, and HA is armed last.

nodes 4
ceph 1
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha noboot
vm 102 on pve2 noboot
vm 103 on pve3 ha noboot
ct 104 on pve4
startup 101 order 1 up 30 takes 20
startup 102 order 2 takes 40
at 10s ask cluster stop power-off
after cluster-stopped 1m power is cut
after cluster-stopped 30m power returns pve1 pve2 pve4
after cluster-stopped 30m10s ask cluster start
after cluster-stopped 33m power returns pve3
until closed
expect did disarm_ha 1 before did shutdown
expect did noout_on 4 before did shutdown
expect did shutdown on=103 before did shutdown on=102
expect did shutdown on=102 before did shutdown on=101
expect did node_shutdown on=pve4 before did node_shutdown on=pve1
expect did node_shutdown 4 after journal all-guests-down
expect waits nodes-missing
expect never did start before "power returns pve3"
expect did start on=101 before did start on=102
expect did start on=102 before did start on=103
expect did noout_off 4 before did arm_ha
expect never did force_stop
expect never migrate any
expect never paged
expect guests as before
expect nothing held
expect ha is armed
