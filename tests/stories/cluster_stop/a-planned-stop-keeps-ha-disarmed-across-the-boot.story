# A person stops the cluster without a deadline, and the battery runs low meanwhile. The nodes boot, and nobody orders the start.
# HA must stay disarmed, so that its guest stays off.
# Otherwise a power failure would start guests in the middle of the person's work.

nodes 3
cluster-stop allowed
vm 101 on pve1 ha noboot
at 10s ask cluster stop
at 3m ask cluster stop within 5m as ups
at 10m power returns
until 25m
expect ha is disarmed
expect guest 101 is stopped on pve1
