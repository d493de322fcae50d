# A dead module of memory is taken out and its replacement comes next month.
# The part is gone, so the repair is not proved; nobody but a person can say that this is meant.
# The operator says so, the journal keeps the reason, and the node returns.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 10m clears pve2 FAN3
after handed-over 11m pulled pve2 memory DIMM4
after handed-over 12m technician closes pve2
after handed-over 15m ask done "FAN3 replaced, DIMM4 taken out"
after proving 5m ask accept DIMM5 "a slip of the pen"
after proving 6m ask accept DIMM4 "the new module comes in June"
until closed
expect request 2 refused
expect never journal proof-begins before "accept DIMM4"
expect journal proof-begins
