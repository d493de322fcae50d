# pitlane's host returns to a snapshot from a hand-over. The node has long been back, and one of its guests has moved on.
# pitlane says that the drain is undone, and sets no flag.
# It would hurt if HA maintenance moved the guests off a node in service.

nodes 3
channels oncall ops
ceph 1
soak 5m
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2
at 10s ask drain pve2 yes
after handed-over 1m store snapshot
after handed-over 2m ask done
at 1h human moves 103 to pve3
at 3h store rolls back
until 190m
expect did maintenance_off before 1h
expect case 1 waits undone-by-hand
expect never did maintenance_on after 1h
expect never did noout_on after 1h
expect never did migrate after 1h
expect guest 101 runs on pve2
expect guest 103 runs on pve3
