# pve3 does not come back after the power work. The other guests start, but HA stays disarmed, and pitlane pages.
# With --without, HA is armed and recovers the HA guest of pve3.
# Only after the start does the outage of pve3 open.

nodes 3
channels oncall ops
cluster-stop allowed
recovery rate pbs 100
vm 101 on pve1 ha noboot
vm 103 on pve3 ha
vm 104 on pve3
at 2m ask cluster stop power-off
after cluster-stopped 1m power returns pve1 pve2
after cluster-stopped 2m ask cluster start
after cluster-stopped 10m ask cluster start without pve3
until 22m
expect waits nodes-missing
expect did start on=101 before "without pve3"
expect paged about stuck before "without pve3"
expect never did arm_ha before "without pve3"
expect guest 101 runs on pve1
expect guest 103 runs on pve2
expect guest 104 is stopped on pve3
expect never journal outage-seen before journal cluster-started
expect journal outage-seen node=pve3
expect paged 2
expect cluster is started
expect ha is armed
