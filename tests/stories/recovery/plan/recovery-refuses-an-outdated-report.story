# A backup is reported as failed twice, four minutes apart. The second report is refused, because the plan has changed.
# An operator then chooses that backup again.
# It would hurt if a page that was opened earlier gave up a backup that nobody has tried.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery failed 101 source pbs:backup/vm/101/2026-03-02T06:00:00Z
at 10m recovery failed 101 source pbs:backup/vm/101/2026-03-02T06:00:00Z
at 11m recovery choose 101 pbs:backup/vm/101/2026-03-02T06:00:00Z
at 13m recovery approve pve2
until 17m
expect journal line-marked mark=failed 1
expect request 3 refused
expect journal backup-chosen 1
expect guest 101 runs on pve1
