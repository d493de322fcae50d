# The BMC stops answering while the repair is watched.
# Prometheus has a good sample from another exporter, but what the BMC knew before cannot be compared any more.
# Nothing is proved until it answers again; the soak begins anew then.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 10m clears pve2 FAN3
after handed-over 12m technician closes pve2
after handed-over 15m ask done "FAN3 replaced"
after proving 5m bmc pve2 hangs
after proving 20m status
after proving 45m bmc pve2 answers
until closed
expect never journal proved before "bmc pve2 answers"
expect journal proved
expect never journal proved within 9m of "bmc pve2 answers"
