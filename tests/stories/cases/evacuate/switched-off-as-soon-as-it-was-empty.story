# Somebody switches the node off between the two looks that have to see it empty.
# The drain: a node that is off and empty is handed over; nothing on it has to be asked any more.
# It would hurt if the drain waited for the node to come back, with its work order unwritten.

nodes 3
vm 101 on pve2
at 0s spoil PveTasks unreachable for 300
at 1m flaps pve2 FAN3 times 3 every 60
at 80s dies pve2
at 20m boots pve2
at 25m sensor pve2 FAN3 good
at 30m ask done "new fan"
until closed
expect did open_work_order before "boots pve2"
