# Guest 101 runs on pve2, one of three nodes.
# pve2 dies before a maintenance that was planned without a reason.
# Its work order has the title from the policy.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 1m types "pitlane drain pve2 --at +3d --for 2h --yes"
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery begin pve2
until 8m
expect says "A work order is written: pve2: maintenance"
