# A USB stick and the BMC's unused network port are gone after the work.
# The health checks pass, and the guest returns.
# Otherwise a rolling update would halt, and send a technician to put a stick back.

nodes 3
soak 10s
vm 101 on pve1
at 1s hardware pve1 usb-stick STICK arrives
at 1s put-in pve1 "network card" idrac USB
at 10s ask drain pve1 yes
after handed-over 5s hardware pve1 disk STICK vanishes
after handed-over 5s pulled pve1 "network card" idrac
after handed-over 10s ask done
until closed
expect guests as before
expect never waits unproved
