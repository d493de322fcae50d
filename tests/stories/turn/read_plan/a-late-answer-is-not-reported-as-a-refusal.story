# A fan fault is confirmed while Ceph's ok-to-stop answers late for half a minute.
# The drain begins with the next answer, and nobody is told that the node cannot be drained.
# Otherwise operators would get a refusal that is over before they have read it.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2
at 0s spoil OkToStop slow times 3
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect waits verdict
expect never told before journal handed-over
expect case 1 is handed-over
