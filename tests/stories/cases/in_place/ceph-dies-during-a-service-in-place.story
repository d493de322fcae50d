# A disk whose alarm names only its OSD is served in place; Ceph cannot be seen any more, and then the node dies.
# The phases: what cannot be seen is not believed, but a death that two members tell needs no Ceph.
# It would hurt if dead Ceph froze the case and nobody were called.

nodes 3
ceph 2
channels oncall ops
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 disk:osd.2
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m spoil CephLook unreachable for 1200
after handed-over 5m dies pve2
until 1h
expect paged about died within 1m of "dies pve2"
