# A fan's alarm is over and closed as false; then an old delivery comes late and says that it fires.
# Within an episode only firing and then resolved; and the list says no.
# It would hurt if a retry from before opened a second case.

nodes 3
alertmanagers 1
vm 101 on pve2
at 1m alarm pve2 FAN3
at 2m clears pve2 FAN3
after closed 5m stale pve2 FAN3
after closed 20m status
until 1h
expect cases 1
expect never did anything
