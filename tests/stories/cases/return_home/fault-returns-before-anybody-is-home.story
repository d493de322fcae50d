# The fan fails again in the seconds between the end of noout and the end of HA maintenance.
# The return: nobody is aboard yet, and still the node is not handed out with less protection than before.
# It would hurt if the technician opened the machine without noout.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 5s alarm pve2 FAN3
after handed-over-2 5m technician opens pve2
after handed-over-2 20m clears pve2 FAN3
after handed-over-2 25m technician closes pve2
after handed-over-2 28m ask done "new fan board"
until closed
expect did noout_on after journal return-stopped before did reopen_work_order
