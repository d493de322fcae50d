# Two backups are reported as failed, each by name. The second report comes in the turn that gets the fresh backup lists.
# Both reports count, and the guest is restored from the third backup.
# It would hurt if a true report were refused as outdated.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
backup 101 on pbs aged 7h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery failed 101 source pbs:backup/vm/101/2026-03-02T06:00:00Z
at 361s recovery failed 101 source pbs:backup/vm/101/2026-03-02T03:00:00Z
at 13m recovery approve pve2
until 17m
expect journal line-marked mark=failed 2
expect guest 101 runs on pve1
