# Every VM crashes at the end of its migration, and is started again on its target.
# The drain: a target on which a VM has crashed gets no further guest.
# It would hurt if all VMs crashed in turn and the drain were called a success.

nodes 3
channels oncall ops
soak 2m
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
vm 104 on pve2
vm 105 on pve2
vm 106 on pve2
at 30s spoil-move 101 stopped-at-target
at 30s spoil-move 102 stopped-at-target
at 30s spoil-move 103 stopped-at-target
at 30s spoil-move 104 stopped-at-target
at 30s spoil-move 105 stopped-at-target
at 30s spoil-move 106 stopped-at-target
at 1m ask drain pve2 yes
until 15m
expect journal arrived 3
expect never journal handed-over
expect case 1 waits arrival-failed
