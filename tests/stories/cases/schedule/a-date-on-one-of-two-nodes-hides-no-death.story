# Work on pve1 is planned for next month, and the only other node dies. A quorum device keeps the majority.
# Who is asked when the node with the date is the last one online.
# It would hurt if pitlane were blind, and nobody were told of the dead node.

nodes 2
qdevice 1
channels oncall ops
recovery
vm 101 on pve1
vm 201 on pve2
at 10s ask plan pve1 in 30d for 1h yes
at 2m dies pve2
at 6m check pve1
until 8m
expect paged about outage within 3m of "dies pve2"
