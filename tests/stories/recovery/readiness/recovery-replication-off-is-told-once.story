# A person switches a replication job off.
# The notification comes within a quarter of an hour.
# It does not come again: not after a restart, and not when the job goes on and off.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
replica 101 on pve3
at 1m recovery cards
at 5m replica 101 off
at 20m recovery notice
at 30m pitlane dies for 60
at 40m replica 101 on pve3
at 1h5m recovery cards
at 1h10m replica 101 off
until 2h
expect told within 15m of "replica 101 off"
expect told 1
expect says "the worst, for guest 101: "
expect never paged
