# The power fails again during the start, when guest 101 runs, 102 has its start delay, and 103 is still off.
# None of them starts at boot.
# The same start goes on when the nodes are back, and starts all three in order.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 noboot
vm 102 on pve2 ha noboot
vm 103 on pve3 noboot
startup 101 order 1
startup 102 order 2 up 180
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
after cluster-starting 1m power is cut
after cluster-starting 3m power returns
until closed
expect did start on=102 before "power is cut"
expect never did start on=103 before "power is cut"
expect did start on=101 2
expect did start on=102 2
expect guests as before
expect ha is armed
