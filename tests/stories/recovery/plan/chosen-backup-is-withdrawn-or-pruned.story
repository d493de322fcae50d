# An operator chooses an older backup and withdraws the choice, so the plan has the newest again.
# The older one is chosen once more, and is then pruned.
# The plan goes back to pitlane's choice, and says so.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 6h
backup 101 on pbs aged 30h
at 2m dies pve2
at 5m recovery choose 101 pbs:backup/vm/101/2026-03-01T02:00:00Z
at 6m recovery choose 101 auto
at 7m recovery plan pve2
at 8m recovery choose 101 pbs:backup/vm/101/2026-03-01T02:00:00Z
at 9m pruned 101
at 9m backed-up 101 3h
at 14m recovery plan pve2
until 15m
expect journal backup-chosen 3
expect says "Lost: up to 6h" after 6m
expect says "but cannot be used" after 13m
expect says "Lost: up to 2h" after 13m
