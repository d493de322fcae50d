# A guest's file is parked, and then both the person's shell and pitlane end.
# The next process shows the rest of the block.
# When the node returns first, it shows how to put the file back.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101 ends-at qmrestore
at 6m pitlane dies for 60
at 9m recovery plan pve2
at 10m boots pve2
at 12m recovery plan pve2
at 13m recovery paste 101
until 15m
expect guest 101 runs on pve2
