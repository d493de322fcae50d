# A fan reads good after its repair and its alert still fires, but the node's clock is wrong at first.
# pitlane calls the repair good only once the clock is right, and then waits for the alert to end.
# It would hurt if the technician were sent home from a node that fails another check.

nodes 3
short-waits
soak 1m
vm 101 on pve2
at 10s alarm pve2 FAN3
at 7m sensor pve2 FAN3 good
at 7m clock pve2 90
at 7m ask done
at 9m clock pve2 0
at 14m clears pve2 FAN3
until closed
expect never waits unproved delay=alert-ending before 9m
expect waits unproved delay=alert-ending within 1m of 9m
expect never journal proof-broken
