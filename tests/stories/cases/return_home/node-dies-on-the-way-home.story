# The node dies while guests go home: some are aboard again, some still away.
# The way home: it stops where it is, says what it waits for, and goes on when the node is back.
# It would hurt if guests were sent to a dead machine, or the case could never be closed.

nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 gib 24
vm 103 on pve2 gib 20
vm 104 on pve2 gib 24
vm 105 on pve2 gib 17
vm 106 on pve2 gib 16
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 40s dies pve2
after giving-back 30m boots pve2
until closed
expect migrate 105 to pve2 before "dies pve2"
expect never migrate 103 to pve2 before "boots pve2"
expect guest 106 runs on pve2
expect guest 101 runs on pve1
expect never migrate any to pve2 after waits node-not-back before "boots pve2"
expect journal closed ending=returned
