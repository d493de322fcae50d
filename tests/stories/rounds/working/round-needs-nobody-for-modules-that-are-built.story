# The nodes have a DKMS module, which each upgrade builds for the new kernel.
# The plan warns of nothing, and all nodes reboot without a question.
# Otherwise no schedule could update a cluster that has such a driver.

nodes 3
rounds
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all dkms module r8168
system all offers kernel 7.0.14-2-pve
at 5s check pve1
at 5s round plan
at 10s round begin
at 40m round expect finished 1 asked 0
until 41m
expect never warned anything
expect did reboot 3
