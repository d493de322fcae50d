# A person stops a guest that hangs, before Proxmox lists its storage as gone.
# After "begin" it counts as a guest that should run.
# Its line says when it stopped.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
stopped 102 on pve2 disk 8
at 2m human stops 101
at 6m recovery begin pve2 local-lvm
at 7m recovery plan pve2
until 8m
expect journal recovery-begun guests=1
