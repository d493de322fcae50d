# The power fails again before pve3 has booted, and pve3 comes up during the second stop.
# The stop takes it in, and switches it off too.
# The start brings back the guests of both stops.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 103 on pve3 noboot
startup 101 takes 170
at 10s ask cluster stop power-off
at 6m power returns pve1 pve2
at 10m ask cluster stop within 8m
at 10m10s power returns pve3
at 20m power returns
at 23m ask cluster start
until 30m
expect journal node-joined-stop node=pve3
expect never journal cluster-stop-interrupted
expect did node_shutdown on=pve3 2
expect guests as before
expect no guest was harmed
