# One of a node's two OSDs is dead before the drain, and still dead after the work.
# The node is safe to power off. Its health checks name the OSD, and pass once a person accepts its loss.
# It would hurt if a failed repair went unnoticed, or if the node could never return.

nodes 3
ceph 2
all osds run 20.2.4
soak 2m
vm 101 on pve2
at 10s osd 2 fails
at 1m ask drain pve2 yes
after handed-over 1m page pve2
after handed-over 5m ask done
after proving 10m ask accept osds "the disk comes next week"
until closed
expect guests as before
expect nothing held
expect shown safe before "ask done"
expect waits unproved check=osds_up
expect never did noout_off before "ask accept"
expect journal closed ending=returned
