# A UPS orders the stop within eight minutes, and guest 102 ignores its shutdown.
# pitlane shuts the guest of the earlier order down cleanly, and pulls the plug only when the time is up.
# All nodes are off before the deadline, and the start brings both guests back.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha noboot
vm 102 on pve2 ha noboot deaf
startup 101 order 1 takes 30
at 10s ask cluster stop within 8m as ups
after cluster-stopped 5m power returns
after cluster-stopped 6m ask cluster start
until closed
expect did shutdown on=101 before did force_stop on=102
expect never did force_stop before 6m
expect never did force_stop on=101
expect journal all-nodes-off within 8m of "ask cluster stop"
expect guests as before
expect ha is armed
