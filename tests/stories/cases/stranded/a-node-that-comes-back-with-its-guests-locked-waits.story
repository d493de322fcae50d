# The node dies while its guests move, and comes back. They are locked, so that Proxmox starts none of them.
# The judgement after it: people are called with each one's command; unlocked, the guests are started and then leave.
# It would hurt if they counted as stopped, and stayed aboard in silence.

nodes 4
ceph 2
channels oncall ops
vm 101 on pve2 gib 24 disk 40
vm 102 on pve2 gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s dies pve2
after stranded 10m boots pve2
after stranded 20m status
after stranded 25m unlock 101
after stranded 26m unlock 102
until 1h
expect paged about down-101
expect did start 2 after "unlock 101"
expect journal handed-over
