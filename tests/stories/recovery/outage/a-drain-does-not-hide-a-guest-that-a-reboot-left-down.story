# A node reboots, and one of its guests does not start at boot.
# A drain then moves that guest as a stopped one.
# The case will never start it, so pitlane pages about the guest.

nodes 3
recovery rate pbs 200
channels pager ops
vm 101 on pve2 gib 2 noboot
at 2m pitlane dies for 240
at 150s dies pve2
at 3m boots pve2
at 390s ask drain pve2 yes
until 12m
expect journal outage-seen node=pve2 before 10m
