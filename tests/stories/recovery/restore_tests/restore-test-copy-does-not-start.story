# The backup is restored, but Proxmox cannot start the copy.
# That is a failed test, and the guest turns red.
# It is tested again after its interval, and turns green.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests every 1h
restore 101 start-fails
at 6m recovery cards
at 70m recovery cards
until 71m
expect journal restore-tried result=failed
expect journal red-card guests=101
expect journal restore-tried result=answered after 1h
