# A VM's disk is moved to local storage after pitlane's last reading, and its node dies.
# The job finds the change. pitlane plans a restore, which runs after a new approval.
# It would hurt if a guest with a good backup stayed down.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
vm 101 on pve2
customer acme owns 101
at 9m changed 101 disk scsi0 moved to local-lvm
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery progress pve2
at 14m recovery approve pve2
at 18m recovery cards
at 18m recovery progress pve2
at 18m recovery approve pve2
at 24m customers acme reads
until 25m
expect says "so it gets a new plan"
expect says "Its disk scsi0 was changed after the backup"
expect disk 101 scsi0 is restored
expect paged 1 after 13m
expect says "its scsi0 was moved, enlarged or replaced after its backup"
