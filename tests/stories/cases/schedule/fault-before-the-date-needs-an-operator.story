# A fan fails on a node whose maintenance is planned for next week.
# The node needs an operator until one sets the date again.
# It would hurt if the status asked for nobody after the page.

nodes 3
channels oncall ops
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 7d for 1h yes
at 1m alarm pve2 FAN3
at 13m node-state pve2
at 14m ask plan pve2 in 1d for 1h yes
at 16m node-state pve2
until 17m
expect says "next to act: an operator" before 14m
expect says "next to act: pitlane" after 15m
