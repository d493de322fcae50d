# The technician installs pve2 anew under its old name; its disks are wiped and its OSDs gone.
# The proof: the OSDs that the node left with are missing, which is no clean bill although nothing is down; then new ones come.
# It would hurt if a machine without its disks were taken for repaired, and noout given back over a hole.

nodes 4
ceph 2
soak 30m
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m human purges 2
after handed-over 10m human purges 3
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new boot disk, installed anew"
after proving 5m status
after proving 15m technician inserts 2 as 8 on pve2
after proving 15m technician inserts 3 as 9 on pve2
after proving 17m ask done "new OSDs"
until closed
expect never did noout_off before "technician inserts"
expect did noout_off
