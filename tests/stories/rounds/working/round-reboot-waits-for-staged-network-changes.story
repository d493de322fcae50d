# A network change is staged on pve1 while its packages are being installed.
# The reboot would apply it, so the rolling update waits and tells the operators.
# It reboots the node once the change is reverted.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
system all works for 240
at 10s round begin "nodes: [pve1]"
at 3m staged interface pve1 vmbr0 vlans 2-99
at 12m revert-staged pve1
until 40m
expect did upgrade before 3m
expect told about network-changes-staged
expect never did reboot before 12m
expect round 1 is finished
