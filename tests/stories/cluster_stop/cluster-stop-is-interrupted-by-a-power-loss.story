# The power fails while guest 102 is shutting down, and is back a minute later.
# The boot starts guest 101, and the old order stops nothing any more: the stop is interrupted.
# The start brings back the rest, and arms HA.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2 ha noboot
vm 103 on pve3 noboot
startup 101 order 1
startup 102 order 2 takes 150
at 10s ask cluster stop power-off
at 2m power is cut
at 3m power returns
after cluster-interrupted 5m ask cluster start
until closed
expect did shutdown on=102 before "power is cut"
expect journal cluster-stop-interrupted
expect never did shutdown after "power is cut"
expect never did node_shutdown
expect never did start on=101
expect guests as before
expect ha is armed
