# While an approval is awaited somebody gives the node a third power supply; the technician who cleans the fan takes it out.
# What is on record before the work is what was there when the work began, not when the alarm did.
# pitlane asks for the power supply before it believes the repair.

nodes 3
ceph 1
bmc
mode approve
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
at 20m put-in pve2 "power supply" PS3 PSU-3
at 2h30m ask approve
after handed-over 5m technician opens pve2
after handed-over 6m clears pve2 FAN3
after handed-over 7m pulled pve2 "power supply" PS3
after handed-over 10m technician closes pve2
after handed-over 15m ask done "FAN3 cleaned"
after handed-over-2 5m technician opens pve2
after handed-over-2 6m put-in pve2 "power supply" PS3 PSU-3
after handed-over-2 8m technician closes pve2
after handed-over-2 12m ask done "PS3 put back"
until closed
expect journal proof-broken check=inventory
expect never journal proved before "PS3 put back"
expect journal proved
