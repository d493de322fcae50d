# A node dies and is confirmed off. One guest is recovered, and the other is skipped.
# The job sheet lets the technician work, although the skipped guest is still listed on the node.
# It would hurt if everybody waited for a guest that only the repair can bring back.

nodes 3
recovery rate pbs 200
restore-script
vm 102 on pve2
vm 103 on pve2 device hostpci0
at 1m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m recovery skip 103
after handed-over 1m page pve2
until 30m
expect shown safe
