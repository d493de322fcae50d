# A cluster with Ceph and without HA is to be stopped, and root has not allowed that.
# The stop is refused with the command that allows it.
# Otherwise all guests would be shut down, and the helper would then refuse noout for the second host.

nodes 3
ceph 1
vm 101 on pve1
at 10s ask cluster stop
until 5m
expect request 1 refused
expect says "--cluster-stop"
expect never did anything
