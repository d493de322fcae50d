# Ceph's balancer moves data all the time, and no copy is missing.
# The verdict warns, the node is drained, and its guest returns.
# Otherwise a failing node could not leave, and a repaired one would stay empty for a day.

nodes 4
ceph 2
soak 10s
vm 101 on pve1
at 1s balancer starts
at 10s check pve1
at 20s ask drain pve1 yes
after handed-over 10s ask done
until closed
expect warned pgs-misplaced
expect guests as before
