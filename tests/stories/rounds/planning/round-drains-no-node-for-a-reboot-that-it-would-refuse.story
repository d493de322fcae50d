# pve1 has a new kernel installed that lacks its DKMS module. pve2 is offered one, and does not say for which kernels it has the module.
# The plan is refused, and says what to do on each.
# Otherwise a node would be emptied for a reboot that is known not to come.

nodes 3
rounds
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all dkms module r8168
system pve1 reboot due since 1d
system pve2 offers kernel 7.0.14-2-pve
system pve2 dkms is unreported
at 10s round begin
until 5m
expect round 1 is refused
expect says "kernel 7.0.14-2-pve lacks the DKMS module r8168"
expect says "does not say whether DKMS has built r8168 for kernel 7.0.14-2-pve; run pitlane init root@NODE again"
expect never did migrate
