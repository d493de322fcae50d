# A backup has locked the only guest of a failback.
# The failback waits, and moves the guest when the backup has ended.
# Otherwise it would give the guest up, and need a new order.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
soak 10s
vm 101 on pve2
at 1m dies pve2
at 4m recovery off pve2 X
at 5m recovery approve pve2
at 7m boots pve2
at 9m ask done
at 12m lock 101 backup
at 13m recovery failback pve2
at 16m unlock 101
until 20m
expect guest 101 runs on pve2
expect never migrate 101 to pve2 before 16m
