# Guest 102 ignores its shutdown, and the stop has no deadline.
# pitlane asks twice, names the guest, and neither forces it nor touches a later guest or a node.
# When a person has stopped it, the stop goes on.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2 ha deaf
startup 101 order 1
at 10s ask cluster stop power-off
at 15m human stops 102
until cluster-stopped
expect did shutdown on=102 2
expect waits guest-does-not-shut-down guest=102 before "human stops"
expect never did force_stop
expect never did shutdown on=101 before "human stops"
expect never did node_shutdown before "human stops"
expect node pve1 is off
expect node pve2 is off
expect node pve3 is off
