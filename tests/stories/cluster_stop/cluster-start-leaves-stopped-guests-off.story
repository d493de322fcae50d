# Three guests are off before the stop. The HA guest 103 among them has "Start at boot", which the plan warns of.
# pitlane starts none of them.
# The boot starts 103 while HA is disarmed, and HA shuts it down again once it is armed.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha noboot
stopped 102 on pve2 noboot
stopped 103 on pve3 ha
stopped 104 on pve3 ha noboot
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 2m ask cluster start
until 12m
expect says "the next boot starts what is off now"
expect did start 1
expect did start on=101
expect cluster is started
expect guests as before
expect ha is armed
