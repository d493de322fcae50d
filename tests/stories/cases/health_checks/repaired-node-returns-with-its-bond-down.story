# After its repair pve1 boots with the bond of its guests' bridge down.
# The technician is called back, an operator is paged, and HA maintenance stays on.
# The guests return when the bond is up and the work is done.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 102 on pve1 bridge vmbr1 ha
at-boot interface pve1 bond0 down
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 15m interface pve1 bond0 up
at 16m ask done
until closed
expect never journal proved before "bond0 up"
expect never migrate any to pve1 before "bond0 up"
expect did reopen_work_order
expect paged 1
