# A guest runs on a node that is handed over, and Ceph fails to answer twice. Later the guest is stopped and started again.
# pitlane pages once while the guest runs, and again for its second start.
# It would hurt if every hiccup woke the operator again.

nodes 3
ceph 1
channels pager ops
vm 101 on pve2
stopped 102 on pve2 device hostpci0
at 10s ask drain pve2 yes
at 4m human starts 102
at 6m spoil CephLook unreachable for 90
at 10m spoil CephLook unreachable for 90
at 14m human stops 102
at 17m human starts 102
until 20m
expect waits cannot-see after 10m
expect paged 1 before 17m
expect paged 1 after 17m
