# A drain is called off while a disk is out; then somebody trips over the cable, and the node dies and comes back.
# The phases: what was called off stays called off, and the guests come home once nobody works on the machine.
# It would hurt if the node were drained by itself after all, because it died in between.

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
after handed-over 10m dies pve2
after stranded 5m boots pve2
after handed-over-3 2m status
after handed-over-3 5m technician inserts 2 on pve2
after handed-over-3 10m ask hands-off
until closed
expect guest 101 runs on pve1
expect never journal drain-begins
expect journal closed ending=aborted after "ask hands-off"
