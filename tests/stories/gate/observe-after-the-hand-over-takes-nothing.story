# Somebody takes the leave to act away while the node is the technician's, before the work order could be written.
# No work order is written any more, and a noout that somebody clears is not set again.
# What was taken before still goes back, and the guests go home.

nodes 3
ceph 2
soak 30m
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 1m spoil TicketOpen unreachable for 1200
after handed-over 1m mode observe
after handed-over 5m technician opens pve2
after handed-over 10m human noout off pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did open_work_order
expect never did noout_on after "mode observe"
expect journal closed ending=returned
