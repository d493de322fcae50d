# A disk is served in place when somebody wants the whole node; then that is called off, too, while the disk is out.
# The abort: the technician has a work order and perhaps a disk in the hand, so nothing is given back yet.
# noout goes when nobody works on the machine and its OSDs are up, and the ticket tells the technician what to say.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m ask drain pve2
after handed-over 5m ask abort "the firmware is not out yet"
after handed-over 6m pull-page pve2
after handed-over 6m page pve2
after handed-over 6m status
after handed-over 7m work-order
after handed-over 20m technician inserts 2 on pve2
after handed-over 22m ask hands-off
until closed
expect never shown safe
expect never did noout_off before "ask hands-off"
expect did noout_off
