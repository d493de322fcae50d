# After the repair the sensor reads good, and the alert never ends.
# An hour after the usual patience the work order is reopened.
# It would hurt if the case waited for ever.

nodes 3
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "replaced it"
until 3h
expect did reopen_work_order 1
expect never journal proved
