# The start clears its noout on pve2.
# A person sets it again before pitlane has seen it gone.
# That flag is the person's, and stays.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2
at 1m ask cluster stop
after cluster-stopped 1m ask cluster start
after cluster-starting 5s human noout on pve2
until closed
expect journal noout-set-again 1
expect did noout_off on=pve2 1
expect held noout on pve2
