# Of three nodes one has a date next month, and another dies while its drain waits for an approval.
# What the dead node's case says, and what a check says.
# It would hurt if the case blamed the token or the configuration.

nodes 3
vm 101 on pve1
at 0s ask plan pve3 in 30d for 1h yes
at 10s ask drain pve1
at 1m dies pve1
at 2m check pve1
at 2m status
until 3m
expect case 2 waits node-offline
expect shown no wait=node-offline
