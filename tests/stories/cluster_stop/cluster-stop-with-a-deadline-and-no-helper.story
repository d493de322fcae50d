# The helper does not answer when a stop with a deadline begins, so HA stays armed.
# After a minute pitlane stops the guests through HA, and switches all nodes off at once, also the one without a monitor.
# The start brings the guests back through HA.

nodes 4
ceph 1
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2 ha
vm 104 on pve4 noboot
at 5s spoil HelperShow unreachable for 480
at 5s spoil HelperArming unreachable for 480
at 10s ask cluster stop within 8m
after cluster-stopped 8m power returns
after cluster-stopped 9m ask cluster start
until closed
expect waits call-fails
expect never did disarm_ha
expect never did shutdown before 1m
expect did node_shutdown 4 within 1s of did node_shutdown
expect journal all-nodes-off within 8m of "ask cluster stop"
expect never paged
expect guests as before
expect nothing held
expect ha is armed
