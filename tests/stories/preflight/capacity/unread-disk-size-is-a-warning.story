# Proxmox lists no size for a local disk.
# So nobody knows whether the target has room for it.
# The plan says so.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 disk 0
at 1m ask drain pve2 yes
until 3m
expect warned target-in-doubt
