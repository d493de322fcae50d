# The nodes have a DKMS module. pve1 lacks the new kernel's headers, so its upgrade succeeds without building it.
# The update halts before the reboot, and names module, kernel and remedy. Once the module is built, all nodes finish.
# Otherwise pve1 would boot without the driver of its network.

nodes 3
channels pager ops
rounds
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all dkms module r8168
system all offers kernel 7.0.14-2-pve
system pve1 lacks-headers
at 10s round begin "order: [pve1, pve2, pve3]"
at 10m round again pve1
at 15m system pve1 dkms builds
at 15m round again pve1
until 50m
expect never did reboot before "dkms builds"
expect paged before "round again"
expect says "kernel 7.0.14-2-pve lacks the DKMS module r8168"
expect did upgrade 3
expect did reboot 3
expect round 1 is finished
