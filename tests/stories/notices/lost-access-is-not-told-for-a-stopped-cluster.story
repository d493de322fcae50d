# The cluster is stopped, and for half an hour neither Ceph nor one node's API answers.
# No loss of access is told, neither then nor at the start.
# Otherwise planned work would be reported as a failure.

nodes 3
ceph 1
channels pager mail
cluster-stop allowed
vm 101 on pve1
at 10s ask cluster stop
after cluster-stopped 1m spoil CephLook unreachable for 1800
after cluster-stopped 1m service pve3 pveproxy stops
after cluster-stopped 31m service pve3 pveproxy runs
after cluster-stopped 32m ask cluster start
until 1h
expect never told after 1m before 32m
expect guests as before
