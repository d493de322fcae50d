# A disk is changed while its node works on.
# Its guests are aboard, so nothing about the node is silenced: "node down" would be true.
# It would hurt if a node died with everybody aboard, and nobody heard.

nodes 3
ceph 2
alertmanagers 1
silences 30m NodeDown CephOSDDown
soak 2m
vm 101 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 12m technician inserts 2 on pve2
after handed-over 13m clears pve2 disk:sdb
after handed-over 15m ask done "changed the disk"
until closed
expect never did silence_on
expect journal closed ending=served
