# A person calls the work off while the technician has the machine open.
# The abort after the hand-over: it waits for "hands off", then for the machine's own health.
# It would hurt if guests returned to an open chassis.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m ask abort "wrong part delivered"
after handed-over 20m ask done "tray is back in"
after handed-over 30m technician closes pve2
after handed-over 32m ask hands-off
until closed
expect never migrate any to pve2 before "ask hands-off"
expect journal closed ending=aborted
expect journal proved-without-soak 0
