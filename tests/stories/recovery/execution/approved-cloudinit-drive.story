# A guest's shared cloud-init drive would make its restore fail, and pitlane removes no volume. The plan leaves it to a person.
# Another guest's drive is in the way unexpectedly. Its job fails and names the drive.
# That guest gets its file back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2
config 101 shared-root
config 101 disk scsi1 gib 8
config 101 shared-cloudinit
vm 102 on pve2 disk 8
restore 102 cloudinit-in-the-way local-lvm on pve1
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 8m recovery progress pve2
until 9m
expect journal recovery-execution kind=begun 1
expect journal recovery-execution kind=file-put-back guest=102
