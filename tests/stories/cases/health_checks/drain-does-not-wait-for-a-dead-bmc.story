# The BMC is dead when a person takes the node out.
# The drain does not wait for it; the journal says that the BMC listed nothing.
# What it never listed is not missed afterwards.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 10s bmc pve2 hangs
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 12m technician closes pve2
after handed-over 13m bmc pve2 answers
after handed-over 15m ask done
until closed
expect journal drain-begins within 1m of "ask drain"
expect journal closed ending=returned
