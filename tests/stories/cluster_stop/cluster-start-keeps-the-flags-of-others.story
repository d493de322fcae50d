# Before the stop, a person has disarmed HA and set noout on pve2.
# pitlane uses both, and sets noout on the other two hosts.
# The start clears only those two, and leaves HA disarmed.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1 ha
vm 102 on pve2
at 5s human disarms ignore
at 5s human noout on pve2
at 1m ask cluster stop
after cluster-stopped 1m ask cluster start
until closed
expect did noout_on 2
expect did noout_off 2
expect never did disarm_ha
expect never did arm_ha
expect held noout on pve2
expect ha is disarmed
expect guests as before
