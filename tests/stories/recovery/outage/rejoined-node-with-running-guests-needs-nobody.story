# Guest 101 runs on pve2, one of three nodes.
# pve2 is cut off, and rejoins with its guest still running.
# The status asks for no recovery while pitlane checks the guest.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 silent
at 6m uncut pve2
at 6m15s recovery needs pve2
until 8m
expect says "next to act: nobody. pve2 is back: pitlane checks"
