# A fan is served, and on the way out the technician forgets to push the second power supply in again.
# No alarm fires for what is not there, and every sensor that is left reads good.
# pitlane misses the part, sends the node back with that sentence, and believes the repair when the part is listed again.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 10m clears pve2 FAN3
after handed-over 11m pulled pve2 "power supply" PS2
after handed-over 12m technician closes pve2
after handed-over 15m ask done "FAN3 replaced"
after proving 5m status
after handed-over-2 5m put-in pve2 "power supply" PS2 PSU-2
after handed-over-2 10m ask done "PS2 was not pushed home"
until closed
expect journal proof-broken check=inventory
expect never journal proved before "put-in pve2"
expect journal proved
