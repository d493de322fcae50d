# The technician finds the machine by its locate LED; then the work is called off.
# The LED is on as long as somebody may stand at the machine.
# It is put out and seen to be dark before the case is closed.

nodes 3
ceph 1
bmc
locate
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 5m ask abort "wrong machine"
after handed-over 7m technician closes pve2
after handed-over 8m ask hands-off
until closed
expect never did locate_off before "ask hands-off"
expect did locate_off
expect nothing held
