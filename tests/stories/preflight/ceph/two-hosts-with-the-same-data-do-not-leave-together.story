# The budget allows two nodes out. Both hold copies of the same data, and Ceph 20's ok-to-stop says that they may stop together.
# The second node waits, because pitlane counts the pool's copies itself.
# It would hurt if both were switched off: one of three copies would remain, and writes would hang.

# Tests the check ok-to-stop.
nodes 5
ceph 2
budget nodes 2
budget drains 9
all osds run 20.2.4
at 0s copies on pve4 come first
at 0s copies on pve5 come first
at 10s ask drain pve4 yes
after handed-over 1m ask drain pve5 yes
until 15m
expect case 1 is handed-over
expect case 2 waits too-few-copies
expect never journal drain-begins case=2
