# An operator reads the plan, and a colleague marks the guest's backup as failed.
# The approval of the old plan is refused, and names the new one.
# Reading the backups again later changes no approved guest's target.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 30
vm 102 on pve2 disk 31
vm 103 on pve2 disk 32
vm 104 on pve2 gib 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
backup 103 on pbs aged 2h
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery read pve2
at 7m recovery failed 101 source pbs:backup/vm/101/2026-03-02T06:00:00Z
at 8m recovery approve pve2
at 9m recovery approve pve2
at 10m backed-up 103 40h
at 20m recovery all-run pve2
until 21m
expect request 3 refused
expect never did restore_job before 9m
expect journal guest-recovered 4
