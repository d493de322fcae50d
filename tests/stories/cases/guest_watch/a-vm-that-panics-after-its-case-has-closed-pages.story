# The last VM is home and was seen alive, and its case has closed. Then its kernel panics.
# It pages within 150 s and stays on the overview. When a person has restarted it, that ends.
# It would hurt if the guests that return last were not watched at all.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 heartbeat
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 4m guest 101 panics
at 8m concerns
at 9m human stops 101
at 9m10s human starts 101
at 11m concerns
until 12m
expect journal closed before "101 panics"
expect paged about after-move-101 within 150s of "101 panics"
expect paged 1
expect says "shows no sign of life on pve2 after its move from pve1"
expect never did start
