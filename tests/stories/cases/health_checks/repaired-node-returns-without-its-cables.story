# Both cables of a bond are out after the repair, which only the node itself can see.
# One cable is not enough to pass the health checks.
# An operator accepts the other port by name; a wrong name is refused.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 102 on pve1 bridge vmbr1 ha
at-boot interface pve1 ens1f0 unplugged
at-boot interface pve1 ens1f1 unplugged
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 12m interface pve1 ens1f0 plugged
at 13m ask done "one cable is in"
at 14m ask accept ens9 "a typo"
at 17m ask accept ens1f1 "switch port is broken"
until closed
expect never journal proved before "accept ens1f1"
expect never migrate any to pve1 before "accept ens1f1"
expect did reopen_work_order 2
expect request 4 refused
expect journal difference-accepted 1
