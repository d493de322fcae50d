# The quorum device's client does not start on pve1 after the repair.
# An operator is paged.
# The node is verified when the client votes again.

nodes 2
qdevice 1
soak 1m
channels oncall ops
vm 101 on pve1
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
after handed-over 1m qdevice client pve1 stops
at 15m qdevice client pve1 runs
until closed
expect never journal proved before "pve1 runs"
expect never migrate any to pve1 before "pve1 runs"
expect paged about node-differs
