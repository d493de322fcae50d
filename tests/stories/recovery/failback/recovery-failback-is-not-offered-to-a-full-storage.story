# A restored guest gets a disk that does not fit on its repaired node.
# The plan says so before anybody orders the failback.
# It would hurt if the plan advised a migration that fills the storage.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done
at 18m disk 101 gib 5000
at 80m recovery home pve2
at 82m recovery failback pve2
until 83m
expect says "storage local-lvm is too full" before 81m
expect request 4 refused
