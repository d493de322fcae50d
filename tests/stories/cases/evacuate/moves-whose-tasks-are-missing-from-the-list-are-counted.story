# The node's list leaves out the tasks that have ended: only the guest, which is still there, tells that its move failed.
# The patience: what was begun counts; the pauses grow, and a person is told after three tries.
# It would hurt if the same move began fifteen times in three minutes.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2
at 30s finished-tasks missing
at 31s spoil-move 101 aborted
at 32s spoil-move 101 aborted
at 33s spoil-move 101 aborted
at 34s spoil-move 101 aborted
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 101 3 before paged
expect journal handed-over
