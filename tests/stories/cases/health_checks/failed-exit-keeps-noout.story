# After the work an OSD of the host does not come up.
# The proof: noout stays, no guest goes home, and it is said which OSD is missing, until it is up.
# It would hurt if noout went with the OSD down: Ceph would copy everything the moment it was cleared.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m osd 3 fails
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 20m osd 3 recovers
after proving 22m ask done "disk reseated"
until closed
expect never did noout_off before "osd 3 recovers"
expect did noout_off
expect never migrate any to pve2 before "osd 3 recovers"
