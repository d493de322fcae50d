# An OSD of the repaired node fails in the last seconds of the soak, during which Ceph is read only once a minute.
# The end of the soak reads it afresh.
# It would hurt if the guests returned to a node whose disk has failed again.

nodes 4
ceph 2
soak 90s
vm 101 on pve2
at 10s ask drain pve2 yes
after handed-over 1m ask done
after proving 82s osd 2 fails
until 4m
expect journal proof-begins
expect never journal proved
expect guest 101 runs on pve1
