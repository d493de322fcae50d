# Guests come back by the script, by pasted commands and by HA. Two have left a cloud-init drive behind.
# One order moves all of them back, and no migration fails.
# The guest that runs from its replica stays, and the plan says why.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 10s
vm 101 on pve2 cloudinit
vm 102 on pve2 cloudinit
ct 103 on pve2
vm 104 on pve2 ha
ct 105 on pve2 ha
vm 106 on pve2 disk 8
replica 106 on pve3
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 7m recovery paste 102
at 7m recovery paste 103
at 9m recovery approve pve2
at 14m boots pve2
at 16m ask done "changed the board"
at 21m recovery home pve2
at 22m recovery failback pve2
at 34m recovery home pve2
until 35m
expect guest 101 runs on pve2
expect guest 102 runs on pve2
expect guest 103 runs on pve2
expect guest 104 runs on pve2
expect guest 105 runs on pve2
expect never migrate 106
expect journal Failback kind=moved 5
expect says "pitlane leaves 106 (vm106) on pve3: its replication would overwrite"
expect says "It frees the old cloud-init drive local-lvm:vm-101-cloudinit" before 22m
expect journal Failback kind=frees-cloudinit-drive 2
