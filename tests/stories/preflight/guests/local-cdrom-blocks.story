# A guest has an ISO in its drive that only this node has.
# The verdict: the guest is named with the image, and the drain begins once it is gone.
# It would hurt if the migration failed at the last guest of the node.

# Tests the check guests.
nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 cdrom local:iso/rescue.iso
at 1m flaps pve2 FAN3 times 3 every 60
at 10m estate ejects 102
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits unmovable
expect never journal drain-begins before "ejects 102"
expect journal drain-begins
