# A node dies while it is drained, and a person starts a replica.
# The outage joins the open case.
# pitlane does not move that guest home over its old disks.

nodes 3
channels pager ops
recovery
soak 1m
vm 101 on pve2 disk 8 gib 60
replica 101 on pve3
at 1m flaps pve2 FAN3 times 3 every 20
after draining 15s dies pve2
after stranded 3m recovery off pve2 X
after stranded 4m recovery paste 101
after handed-over 1m boots pve2
after handed-over 2m sensor pve2 FAN3 good
after handed-over 4m ask done "a new board"
until closed
expect guest 101 runs on pve3
expect never migrate 101 to pve2
