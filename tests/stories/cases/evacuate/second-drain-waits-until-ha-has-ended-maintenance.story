# The fan fails again a second after HA was asked to end maintenance. HA still shows maintenance, and the node is still empty.
# The second drain waits until HA has followed that request, and asks for maintenance again.
# It would hurt if HA moved a guest back to a node that is already safe to power off.

nodes 3
soak 2m
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 1m sensor pve2 FAN3 good
after handed-over 2m ask done "new fan"
after giving-back 2s alarm pve2 FAN3
until 15m
expect did maintenance_off before journal return-stopped
expect did maintenance_on after journal return-stopped before did reopen_work_order
expect case 1 is handed-over
