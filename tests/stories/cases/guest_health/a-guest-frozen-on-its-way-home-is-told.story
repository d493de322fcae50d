# A guest's way home breaks off at the last moment, and it stands still on the other node.
# The way home: a person is called; unlocked, the guest is woken and goes home with the second move, as the first clears the remains.
# It would hurt if it were left there, or called home while it stands still.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 21m spoil-move 101 stuck
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 5m unlock 101
until closed
expect paged about frozen-101
expect guest 101 runs on pve2
