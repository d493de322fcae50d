# After a disk is handed over, one of its placement groups lacks a copy on another host. Ceph 20's ok-to-stop overlooks it.
# The step that stops the OSD is withdrawn until the copy is recovered, and the disk is never shown as safe to pull.
# It would hurt if the OSD were stopped: one complete copy would remain, and writes to that data would hang.

nodes 3
ceph 1
all osds run 20.2.4
vm 101 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 2m pull-page pve2
after handed-over 3m osd 0 misses a write of osd 1
after handed-over 5m pull-page pve2
after handed-over 15m writes are recovered
until 30m
expect waits remove-osds before "misses a write"
expect never waits remove-osds after "misses a write" before "writes are recovered"
expect waits remove-osds after "writes are recovered"
expect never shown safe
