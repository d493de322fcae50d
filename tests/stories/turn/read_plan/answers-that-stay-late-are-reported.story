# A fan fault is confirmed, and Ceph's ok-to-stop keeps answering late.
# Operators are told once, within two minutes, that the node cannot be drained.
# Otherwise a faulty node would keep its guests, and nobody would know.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2
at 0s spoil OkToStop slow for 900
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect told about may-not-leave 1
expect told about may-not-leave within 2m of waits verdict
