# A VM crashes just after its return, and its case starts it. The watch's own calls fail meanwhile.
# The closing notice names the failure, but does not say that the VM is off.
# It would hurt if the last words contradicted "runs again", and sent a person to look for a guest that runs.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 2
vm 102 on pve2 gib 16
at 0s guest 101 after move 2 by 8s crashes
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 2m spoil PveGuestStatus slow for 600
at 5m recovery notice
until 6m
expect journal runs-again guest=101 before journal closed
expect case 1 is closed
expect says "Failed: 101"
expect says "What to do: nothing"
