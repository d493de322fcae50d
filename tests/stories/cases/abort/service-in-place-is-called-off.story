# A person calls the service off while the disk is in the technician's hand.
# The abort: noout stays until nobody works on the machine and the OSD is up.
# It would hurt if Ceph began to copy because somebody changed their mind.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m ask abort "wrong disk ordered"
after handed-over 4m pull-page pve2
after handed-over 10m technician inserts 2 on pve2
after handed-over 12m ask hands-off
until closed
expect never did noout_off before "ask hands-off"
expect did noout_off
