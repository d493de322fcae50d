# The technician puts in another board, whose processor lacks a feature; two guests see their node's own processor, and the owner of one has shut it down.
# The way home: the one that runs is not sent there and its owner is told why; the one that is down goes home, and so does one with a named model.
# It would hurt if the guest arrived well on the unlike processor and died an hour later.

nodes 3
soak 30m
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
cpu host 101
cpu host 103
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m estate processor pve2 lacks avx2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new board"
after proving 3m ask accept cpu-flags "another processor"
after proving 20m human stops 103
until closed
expect guest 101 runs on pve1
expect guest 103 is stopped on pve2
expect never migrate 101 to pve2
