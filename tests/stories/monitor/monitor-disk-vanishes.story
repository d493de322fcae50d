# A disk with an OSD drops off the bus, so Proxmox does not list it any more.
# The monitor's memory: it names the missing disk and its OSD, and the new disk ends the case.
# It would hurt if a disk that is gone raised nothing, or could not be identified for the technician.

nodes 3
ceph 2
monitor proxmox
soak 1m
vm 101 on pve2 ha
at 5m hardware pve2 disk sdb vanishes
after handed-over 1m work-order
after handed-over 2m technician inserts 2 on pve2
after handed-over 3m ask done "put in a new disk"
until closed
expect journal service-begins osds=2
expect journal closed ending=served
