# A fan fails in mode act on the node on which pitlane is installed. The repair takes pitlane down with the node.
# It warns and waits for an approval, sends the undo commands at the hand-over, and returns the node after the boot.
# Otherwise the cluster would be unwatched without anybody knowing, and the list of changes would be off with the node.

# Tests the check self.
nodes 3
ceph 2
channels pager ops
vm 101 on pve2
vm 102 on pve2 ha
ct 103 on pve2
self node pve2
at 0s pitlane ends with its host
at 1m flaps pve2 FAN3 times 3 every 60
at 10m ask approve
after handed-over 1m recovery notice
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect warned self-on-node
expect never did anything before journal approved
expect says "ceph osd unset-group noout pve2"
expect says "host goes off"
expect guests as before
