# The technician changes a power supply and a disk: both serials are new.
# The slot is filled again with a good part, so the proof goes on.
# The journal says which part was replaced, and by which.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 10m clears pve2 FAN3
after handed-over 11m put-in pve2 "power supply" PS1 PSU-9
after handed-over 12m technician closes pve2
after handed-over 15m ask done "FAN3 and PS1 replaced"
until closed
expect journal part-replaced kind=power-supply
expect never journal proof-broken
