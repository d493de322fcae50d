# Guest 105 needs 200 s, which is more than its share of the deadline.
# Its share only lets the next start orders begin.
# It shuts down cleanly.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
startup 101 order 1
vm 102 on pve1
startup 102 order 2
vm 103 on pve1
startup 103 order 3
vm 104 on pve1
startup 104 order 4
vm 105 on pve2
startup 105 takes 200
at 10s ask cluster stop within 8m
until cluster-stopped
expect did shutdown on=101 before 3m30s
expect never did force_stop
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
