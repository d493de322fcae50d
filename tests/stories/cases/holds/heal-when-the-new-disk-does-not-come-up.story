# A disk is exchanged in place and the technician says "done", but its OSD stays down. An operator lets Ceph heal.
# noout is cleared at once, although the node is online and its health checks are under way.
# It would hurt if the operator believed that Ceph restores the missing copies while noout prevents it.

nodes 4
ceph 2
vm 101 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 4m clears pve2 disk:sdb
after handed-over 5m ask done "changed the disk"
after proving 2m ask heal
until 25m
expect case 1 is proving
expect did noout_off within 1m of "ask heal"
expect did noout_on 1
