# 101 is restored to the shared storage that has its cloud-init drive. 102 is moved, and leaves its local drive on the dead node.
# The restore frees the drive first. A drain towards the returned node warns, and the way home frees the old drive before the migration.
# It would hurt if Proxmox refused the restore after the file was parked, or the guest could never go home.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
config 101 shared-root
config 101 disk scsi1 gib 8
config 101 shared-cloudinit
config 101 image-in-backups local:iso/install.iso
vm 102 on pve2 cloudinit
size pve2 gib 512
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery commands pve2
at 6m recovery paste 101
at 6m recovery paste 102
at 9m boots pve2
at 12m recovery home pve2
at 12m ask drain pve1
at 12m ask drain pve3
at 14m recovery go-home 102
until 20m
expect guest 101 runs on pve3
expect warned old-cloudinit-drive
expect guest 102 runs on pve2
