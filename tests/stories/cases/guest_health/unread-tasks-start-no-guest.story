# A node reboots during its drain, and the owner then stops a VM there.
# The node's tasks, which would show that, cannot be read.
# pitlane does not start the VM.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 48
vm 102 on pve2 gib 48
canary
at 1m ask drain pve2 yes
at 65s dies pve2
at 2m boots pve2
at 2m spoil PveNode unreachable for 600
at 5m human stops 102
until 10m
expect never did start on=102
