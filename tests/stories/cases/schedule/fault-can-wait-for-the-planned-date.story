# A fan fails on a node whose maintenance is planned for next week, and an operator decides that it can wait.
# The need ends, the date and its approval stay, and a second fault asks again.
# It would hurt if one decision silenced every later fault.

nodes 3
channels oncall ops
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 7d for 1h yes
at 1m alarm pve2 FAN3
at 14m ask plan pve2 in 10066m for 1h
at 15m node-state pve2
at 16m alarm pve2 FAN4
at 30m node-state pve2
until 31m
expect journal fault-can-wait
expect says "next to act: pitlane" before 16m
expect says "next to act: an operator" after 29m
