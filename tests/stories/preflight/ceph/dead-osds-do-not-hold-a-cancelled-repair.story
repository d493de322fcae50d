# A node with dead OSDs is drained, and the repair is cancelled after the hand-over.
# The node returns as it left, and noout is cleared.
# It would hurt if the guests waited for OSDs that nobody is repairing.

nodes 3
ceph 2
all osds run 20.2.4
soak 2m
vm 101 on pve2
at 10s osd 2 fails
at 10s osd 3 fails
at 1m ask drain pve2 yes
after handed-over 5m ask abort "no spare part"
after handed-over 6m ask hands-off
until closed
expect guests as before
expect nothing held
expect did noout_off 1
expect journal closed ending=aborted
