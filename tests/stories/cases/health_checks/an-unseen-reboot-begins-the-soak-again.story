# The node reboots in its soak, while the service is away for less than two minutes.
# Its uptime shows that, and the soak begins again.
# Otherwise a node that crashes would get its guests back as verified.

nodes 3
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 10m pitlane dies for 110
after proving 601s dies pve2
after proving 602s boots pve2
until closed
expect journal proof-begins 2
expect says "The soak has to begin again: pve2 has rebooted"
