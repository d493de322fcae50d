# A node crashes and is back within the minute after which an outage is reported.
# One of its guests does not start at boot; another was off before the crash.
# pitlane pages about the first, and the outage ends when an operator has started it.

nodes 3
recovery rate pbs 200
channels pager ops
vm 101 on pve2 gib 2 noboot
vm 102 on pve2 gib 2
stopped 103 on pve2 gib 2 noboot
at 0s system all boots in 30
at 100s dies pve2
at 110s boots pve2
at 6m node-state pve2
at 6m recovery plan pve2
at 7m human starts 101
at 9m node-state pve2
until 10m
expect paged about outage within 4m of "dies pve2"
expect says "pve2 is back: 1 guest down"
expect journal outage-over after "human starts 101"
expect never did anything
