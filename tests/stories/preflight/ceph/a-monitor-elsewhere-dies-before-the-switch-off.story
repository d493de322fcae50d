# While the node waits for the technician, the monitor of another node dies; its OSDs live on.
# The majority of Ceph's monitors, asked again after the verdict: the page stops saying safe, and it is told at once.
# It would hurt if the machine were switched off: one monitor of three is no majority, and every write in the cluster hangs.

# Tests the check ceph-health.
nodes 3
ceph 2
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m page pve2
after handed-over 3m mon pve3 stops
after handed-over 5m page pve2
after handed-over 15m mon pve3 starts
after handed-over 17m page pve2
after handed-over 18m technician opens pve2
after handed-over 30m sensor pve2 FAN3 good
after handed-over 35m technician closes pve2
after handed-over 38m ask done "new fan"
until closed
expect shown unsafe after "mon pve3 stops" before "mon pve3 starts"
expect waits mons-after within 1m of "mon pve3 stops"
