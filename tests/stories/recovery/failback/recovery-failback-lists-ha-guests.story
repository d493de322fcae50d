# HA restarts three guests, and a fourth that was off is moved.
# The failback names `pitlane done`, lists the HA guests, and migrates the stopped guest offline.
# It stops mentioning health checks once they have passed, and closing names the guests that stay away.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 ha
ct 102 on pve2 ha
vm 103 on pve2
stopped 104 on pve2
at 2m dies pve2
at 8m recovery begin pve2
at 8m recovery off pve2 X
at 9m recovery paste 103
at 9m recovery paste 104
at 12m recovery home pve2
at 13m boots pve2
at 15m ask done "a new board"
at 2h recovery home pve2
at 2h1m recovery go-home 101
at 2h1m recovery go-home 104
at 2h8m recovery close pve2
until 2h10m
expect guest 101 runs on pve2
expect guest 104 is stopped on pve2
expect journal outage-closed away=102
