# The backup server is a guest of the dead node, on shared disks.
# It comes first, after the firewall.
# The restore waits for both.

nodes 3
channels pager ops
recovery rate pbs 100
recovery serves pbs 105
recovery first 109
recovery accept 105
vm 101 on pve2 disk 8
vm 105 on pve2
vm 109 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
until 7m
expect says "Wait for 109 and 105"
