# A fan comes and goes thirty times, before, during and after the drain.
# The fault, which is the part and not the alert: one case, one work order, no second drain.
# It would hurt if every alarm were an event of its own.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 10
at 90s flaps pve2 FAN3 times 9 every 8
at 3m flaps pve2 FAN3 times 9 every 8
after handed-over 2m flaps pve2 FAN3 times 9 every 8
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect cases 1
expect did open_work_order 1
expect journal drain-begins 1
