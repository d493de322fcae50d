# The technician says done, and an hour later the fan fails again.
# The proof: the same work order is reopened with the reason, and the node stays empty.
# It would hurt if "done" were believed, or a second ticket were written.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "cleaned it"
after proving 1h alarm pve2 FAN3
after handed-over-2 5m technician opens pve2
after handed-over-2 20m clears pve2 FAN3
after handed-over-2 25m technician closes pve2
after handed-over-2 28m ask done "replaced it"
until closed
expect did reopen_work_order 1
expect did open_work_order 1
expect never migrate any to pve2 before "replaced it"
