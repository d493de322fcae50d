# One guest's migration fails at every node of the approved plan in turn, and then once more; another guest's succeeds.
# The retry: it goes where it has not failed yet, once to each, and then stays with the last; nobody else is disturbed.
# It would hurt if it were sent to the same bad node all night, or to and fro between two of them, or to a node nobody approved.

nodes 5 gib 64
ceph 2
vm 101 on pve2 gib 8
vm 102 on pve2 gib 8
vm 103 on pve2 gib 8
# Too full to be in the plan.
vm 120 on pve5 gib 56
at 30s spoil-move 101 aborted
at 31s spoil-move 101 aborted
at 32s spoil-move 101 aborted
at 33s spoil-move 101 aborted
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 101 to pve1 1
expect migrate 101 to pve3 1
expect never migrate 101 to pve5
