# A restore finds a backup damaged, and the guest comes back from an older one.
# Its recovery status reports the damage.
# When its new node dies, the plan skips the damaged backup.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
restore 101 fails-at 50
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 9m recovery failed 101 "see the log"
at 11m recovery approve pve2
at 25m recovery cards
at 26m dies pve1
at 30m recovery plan pve1
until 31m
expect says "cannot be restored: a recovery found it damaged"
expect says "Not pbs:backup/vm/101/2026-03-02T06:00:00Z: a recovery found it damaged" after 29m
