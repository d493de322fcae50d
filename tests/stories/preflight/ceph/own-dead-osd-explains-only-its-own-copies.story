# After the hand-over, an OSD of the node itself dies. Later an OSD of another host misses a write, which Ceph 20 overlooks.
# The node stays safe to power off with its own dead OSD, and is not safe while the other copy is missing.
# It would hurt if a dead disk kept its own node from being repaired, or hid a copy that is missing elsewhere.

nodes 3
ceph 2
all osds run 20.2.4
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m osd 3 fails
after handed-over 4m page pve2
after handed-over 5m osd 0 misses a write of osd 2
after handed-over 7m page pve2
until 15m
expect shown safe after "osd 3 fails" before "misses a write"
expect shown unsafe after "misses a write"
