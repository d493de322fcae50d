# The migration that takes a guest home is killed, and leaves the guest locked.
# The return cannot go on until an operator unlocks it, so pitlane says that in a notice.
# After the unlock the guest goes home.

nodes 3
channels pager ops
soak 10s
vm 101 on pve2 gib 8
at 1m ask drain pve2 yes
after handed-over 10s spoil-move 101 killed
after handed-over 1m ask case 1 done
at 10m unlock 101
until closed
expect told about locked-101 before "unlock 101"
expect guests as before
