# An upgrade brings a kernel and a new version of a DKMS module, which is then built for no kernel at all.
# The update halts before the reboot, because the running kernel had the module before.
# Otherwise the driver would be lost with the reboot, although it is still loaded.

nodes 3
rounds
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all dkms module r8168
system all offers kernel 7.0.14-2-pve
system all offers r8168-dkms 8.056.02-1
system all lacks-headers
at 10s round begin
until 20m
expect did upgrade 1
expect never did reboot
expect says "lacks the DKMS module r8168"
