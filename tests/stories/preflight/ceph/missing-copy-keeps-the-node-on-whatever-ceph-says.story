# After the hand-over, one placement group lacks a copy on another host although all OSDs run. Ceph 20's ok-to-stop overlooks it.
# The page stops saying safe until the copy is recovered.
# It would hurt if the machine were switched off: one complete copy would remain, and writes to that data would hang.

nodes 3
ceph 2
all osds run 20.2.4
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m page pve2
after handed-over 3m osd 0 misses a write of osd 2
after handed-over 5m page pve2
after handed-over 15m writes are recovered
after handed-over 17m page pve2
until 25m
expect shown safe before "misses a write"
expect shown unsafe after "misses a write" before "writes are recovered"
expect shown safe after "writes are recovered"
