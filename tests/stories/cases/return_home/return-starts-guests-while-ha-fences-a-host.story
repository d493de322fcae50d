# The node that took an HA guest dies just before the work is done.
# The return names that node, and starts the guest that was shut down for the work.
# It would hurt if that guest stayed off until HA has fenced the other node.

nodes 5
channels pager ops
soak 10s
vm 101 on pve1 ha
vm 102 on pve1 device hostpci0
immovable shut-down
at 1m ask drain pve1 yes
at 10m dies pve2
at 610s ask done
until 20m
expect did start on=102 before 11m
expect says "pve2 is offline and not fenced yet"
expect guest 101 runs on pve1
