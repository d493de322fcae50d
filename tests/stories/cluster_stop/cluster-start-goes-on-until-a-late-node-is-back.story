# pve3 boots half an hour after the others.
# Their guests start five minutes after quorum, and pitlane pages.
# When it is back, its guest starts and HA is armed, without a person.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha noboot
vm 103 on pve3 noboot
startup 103 order 1
at 10s ask cluster stop power-off
at 5m power returns pve1 pve2
at 6m ask cluster start
at 35m power returns pve3
until closed
expect never did start before 10m
expect did start on=101 before 13m
expect paged about stuck before 14m
expect never did arm_ha before 35m
expect guests as before
expect ha is armed
