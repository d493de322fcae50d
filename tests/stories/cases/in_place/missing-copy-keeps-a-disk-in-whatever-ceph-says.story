# After a disk is handed over, one of its placement groups lacks a copy on another host. Ceph 20's ok-to-stop overlooks it.
# The page stops saying that the disk may be pulled until the copy is recovered.
# It would hurt if the disk were pulled: one complete copy would remain, and writes to that data would hang.

nodes 3
ceph 2
all osds run 20.2.4
vm 101 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 2m pull-page pve2
after handed-over 3m osd 0 misses a write of osd 2
after handed-over 5m pull-page pve2
after handed-over 15m writes are recovered
after handed-over 17m pull-page pve2
until 30m
expect shown safe before "misses a write"
expect shown unsafe after "misses a write" before "writes are recovered"
expect shown safe after "writes are recovered"
