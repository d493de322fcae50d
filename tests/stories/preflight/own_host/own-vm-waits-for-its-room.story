# pitlane's VM fits on another node only after a guest has left that one.
# The room is made first, and then pitlane's VM moves.
# If it went first in any case, the drain would wait forever for room that nobody makes.

nodes 3 gib 16
vm 101 on pve2 gib 8
vm 110 on pve1 gib 4
vm 111 on pve1 gib 4
vm 120 on pve3 gib 8
self guest 101
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never migrate 101 before journal arrived guest=110
expect guests as before
