# Three guests are on one backup server and one is on another.
# Restores from one server run one after the other; the fourth runs beside them, on a storage that they do not use at that time.
# The forecast holds.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
recovery rate nas 100
store nas kind nfs
restore rate nas 100
vm 101 on pve2 disk 20 gib 32
vm 102 on pve2 disk 21 gib 32
vm 103 on pve2 disk 30 gib 32
vm 104 on pve2 disk 31 gib 32
backup 102 on nas aged 2h unverified
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery remember-forecast pve2
at 6m recovery approve pve2
at 7m recovery progress pve2
at 18m recovery all-run pve2
at 18m recovery forecast-held pve2 25
until 19m
expect journal recovery-execution kind=begun 2 within 30s of "recovery approve"
expect journal guest-recovered 4
