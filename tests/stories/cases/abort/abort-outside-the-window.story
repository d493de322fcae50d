# Called off after the window has closed, once with the machine in the technician's hands and once while a case waits.
# The abort: it waits for no hour.
# It would hurt if what was taken were held until the morning.

nodes 3
begins 2026-01-12T15:40:00Z
ceph 2
soak 2m
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 22m ask abort "wrong part ordered"
at 24m ask hands-off
at 40m ask drain pve3 yes
at 41m ask abort "not today"
until closed
expect journal closed ending=aborted 2
expect nothing held
