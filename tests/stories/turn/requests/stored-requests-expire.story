# Requests are stored just before pitlane dies: once for five minutes, twice for two days.
# Requests: those that begin or release something expire; those that stop something still count.
# It would hurt if a node were drained two days after somebody asked for it in an emergency.

nodes 3
quiet-turns 10m
vm 101 on pve2
vm 301 on pve3
at 0s ask plan pve2 in 7d for 2h yes
at 10m ask pause "storm"
at 20m ask resume
at 20m pitlane dies for 300
at 1h ask emergency "now"
at 1h ask drain pve3 yes
at 1h pitlane dies for 172800
at 2d2h ask pause "storm"
at 2d3h ask resume
at 2d3h ask abort "the part is not delivered"
at 2d3h pitlane dies for 172800
until 4d4h
expect journal refused 3
expect request 8 accepted
expect never did anything
