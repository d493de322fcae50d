# Guest 104 needs 160 s, which is within its timeout, and uses the guests with earlier start orders.
# They wait for it, as they would after `poweroff`.
# Otherwise it would lose its database or its share.

nodes 3
cluster-stop allowed
vm 101 on pve1
startup 101 order 1
vm 102 on pve1
startup 102 order 2
vm 103 on pve1
startup 103 order 3
vm 104 on pve1
startup 104 order 4 takes 160
at 10s ask cluster stop within 8m
until cluster-stopped
expect never did shutdown on=103 before 170s
expect never did force_stop
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
