# The plan takes the newest backup, which is not verified, and names the verified one of the day before.
# An operator chooses that one, so the approval of the plan as it was read is refused. A broken backup cannot be chosen.
# The new plan is approved and carried out, and after that no choice is accepted.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 6h unverified
backup 101 on pbs aged 12h broken
backup 101 on pbs aged 30h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
at 6m recovery read pve2
at 7m recovery choose 101 pbs:backup/vm/101/2026-03-01T20:00:00Z
at 8m recovery choose 101 pbs:backup/vm/101/2026-03-01T02:00:00Z
at 9m recovery approve pve2
at 10m recovery plan pve2
at 11m recovery approve pve2
at 15m recovery choose 101 auto
until 16m
expect says "Lost: up to 6h" before 7m
expect says "the newest verified one is pbs:backup/vm/101/2026-03-01T02:00:00Z" before 7m
expect request 2 refused
expect request 4 refused
expect request 6 refused
expect journal backup-chosen 1
expect says "Lost: up to 1d6h" after 9m
expect never did restore_job before 11m
expect guest 101 runs on pve1
