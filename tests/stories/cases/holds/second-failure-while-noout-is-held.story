# While the node is out, an OSD of another host dies.
# The second failure: told once, the page stops saying safe, and nothing new begins until it is over.
# It would hurt if the machine were switched off when the data behind it is the last copy.

nodes 4
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m page pve2
after handed-over 3m osd 0 fails
after handed-over 5m page pve2
after handed-over 15m osd 0 recovers
after handed-over 17m page pve2
after handed-over 18m technician opens pve2
after handed-over 30m sensor pve2 FAN3 good
after handed-over 35m technician closes pve2
after handed-over 38m ask done "new fan"
until closed
expect shown unsafe after "osd 0 fails" before "osd 0 recovers"
expect journal work-order-warned 1
