# A job of four hours takes eight.
# The time box: when it is over, that is told, once.
# It would hurt if nobody knew, or everybody were told every ten seconds.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 7h sensor pve2 FAN3 good
after handed-over 7h30m technician closes pve2
after handed-over 8h ask done "the distributor sent the wrong fan first"
until closed
expect journal overrun 1
