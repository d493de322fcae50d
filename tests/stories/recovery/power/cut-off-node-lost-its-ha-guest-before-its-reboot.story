# HA takes a guest from a dead node and cannot start it. The node boots, is cut off later, and rejoins.
# Nothing says that the guest may run twice, because it left before the boot.
# It would hurt if a page asked for a needless reboot.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve1 ha
disk 101 gib 2
at 1m dies pve1
at 5m boots pve1
at 9m cut pve1
at 15m uncut pve1
until 18m
expect says "pve1 is offline" after 9m
expect says "page to pager" 0 after 14m
