# While the technician works, a node that took guests in is restarted for a new kernel.
# The way home: what the restart stopped, nobody wanted stopped.
# It would hurt if those guests went home and stayed off.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 noboot
vm 102 on pve2 noboot
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 6m shuts-down pve3
after handed-over 9m boots pve3
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did start on=102
expect guests as before
