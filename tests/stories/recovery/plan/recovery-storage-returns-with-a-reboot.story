# A storage is given up, and a power cycle brings it back.
# Its guest runs on its own disks again.
# The plan ends, and restores nothing over it.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m recovery begin pve2 local-lvm
at 3m dies pve2
at 5m boots pve2
at 9m recovery paste 101
until 10m
expect guest 101 runs on pve2
expect journal outage-over before "recovery paste"
