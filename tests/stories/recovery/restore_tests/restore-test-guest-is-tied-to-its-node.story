# The backups have a hook script, arguments, a device, a shared folder, protection, and a raw mount; one is a template.
# What can be taken from a copy is taken, and it boots.
# The container with the raw mount and the template are restored and not started, which is yellow.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 1
vm 102 on pve2 disk 2
ct 103 on pve1 disk 3
vm 104 on pve3 disk 4
restore-script
restore-tests
restore 101 backup-has hookscript
restore 101 backup-has args
restore 101 backup-has device
restore 101 backup-has shared-folder
restore 102 backup-has protection
restore 103 backup-has raw-mount
restore 104 backup-has template
at 10m recovery cards
until 11m
expect journal restore-tried result=answered 2
expect journal restore-tried result=boot-not-seen 2
