# A guest of another node made room; while the work was done, its own node died for good.
# The way home: it stays where it is, and is told; the case ends.
# It would hurt if the case stayed open for ever and no other node might leave because of it.

nodes 4 gib 16
vm 101 on pve2 gib 8
vm 110 on pve1 gib 4
vm 111 on pve1 gib 4
vm 120 on pve3 gib 8
vm 130 on pve4 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 27m dies pve1
after handed-over 28m ask done "new fan"
until closed
expect guest 101 is stopped on pve1
expect guest 110 runs on pve3
expect guest 111 is stopped on pve1
expect journal stays-away guest=110
