# Jobs end before a drain, during a migration, and just after one. A busy VM reboots as it arrives, and one is idle.
# The network has no broadcasts, so they all receive nothing. Nobody is paged.
# It would hurt if every nightly job that ends near a move woke somebody.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 24 heartbeat busy
vm 102 on pve2 heartbeat busy
vm 103 on pve2 busy
vm 104 on pve2 heartbeat busy
vm 105 on pve2 heartbeat
ct 201 on pve2 busy
at 0s guest 103 after move 1 by 5s traffic ends
at 0s guest 104 after move 1 by 0s reboots for 80
at 4m guest 102 traffic ends
at 4m guest 201 traffic ends
at 5m ask drain pve2 yes
at 5m8s guest 101 traffic ends
after handed-over 5m ask done
until 25m
expect never journal arrived guest=101 before 5m25s
expect never paged
expect never journal trouble-after-move
expect journal closed ending=returned
