# A network change is staged on pve1 after its drain has begun.
# The verdict could not warn of it, and the boot after the repair will apply it.
# The operators are told at the hand-over.

nodes 3
channels oncall ops
vm 101 on pve1 disk 60
at 10s ask drain pve1 yes
at 30s staged interface pve1 vmbr0 vlans 2-99
until 30m
expect journal drain-begins before 30s
expect journal handed-over
expect told about network-changes-staged
