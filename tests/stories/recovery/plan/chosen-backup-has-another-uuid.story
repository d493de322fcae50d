# Before pitlane starts, a clone takes the ID of VM 101, and VM 102 gets a new UUID. Only the backups' configurations show it.
# Both are red, and the status says why. When the node dies, the backup of the earlier 101 cannot be chosen.
# That of 102 has the guest's name, so an operator can choose it, and the node restores it.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
backup 101 on pbs aged 9h
backup 102 on pbs aged 9h
replaced 101 by bakery clone
changed 102 id reused
at 5m recovery cards
at 6m dies pve2
at 9m recovery off pve2 X
at 10m recovery choose 101 pbs:backup/vm/101/2026-03-01T23:00:00Z
at 11m recovery choose 102 pbs:backup/vm/102/2026-03-01T23:00:00Z
at 12m recovery plan pve2
at 13m recovery approve pve2
until 18m
expect says "red 101"
expect says "red 102"
expect says "unless its name, UUID or MAC address was changed"
expect request 2 refused
expect says "although it may be another guest's"
expect guest 102 runs on pve1
