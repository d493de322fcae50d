# The board was changed, and with it the BMC: the new one has another account and never answers.
# What cannot be read is not proved, and it stays so for ever.
# The operator goes on without its list; Proxmox's own list still counts.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 10m bmc pve2 hangs
after handed-over 12m technician closes pve2
after handed-over 15m ask done "board replaced"
after proving 10m ask accept bmc "new board, its BMC has no account yet"
until closed
expect never journal proved before "ask accept"
expect journal proved
