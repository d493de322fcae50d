# A person clears pitlane's noout while a slow guest shuts down.
# The stop sets it again, and journals why, once.
# The start clears it with the others.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2
startup 102 takes 90
at 1m ask cluster stop
after cluster-stopping 30s human noout off pve2
after cluster-stopped 1m ask cluster start
until closed
expect journal noout-taken 1
expect did noout_on on=pve2 2
expect nothing held
