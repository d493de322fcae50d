# The stop is taken back when guest 103 is off, 102 is shutting down, and 101 has not been asked yet.
# pitlane lets the shutdown end, and starts 102 and 103 in order.
# Guest 101 never stops, and no node is switched off.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1 ha
vm 102 on pve2 ha
vm 103 on pve3
startup 101 order 1
startup 102 order 2 takes 120
at 10s ask cluster stop
at 90s ask cluster start
until closed
expect did shutdown on=102 before "ask cluster start"
expect never did shutdown on=101
expect did start on=102 before did start on=103
expect never did node_shutdown
expect guests as before
expect nothing held
expect ha is armed
