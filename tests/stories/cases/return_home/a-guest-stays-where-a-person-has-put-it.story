# A person migrates one of the moved guests to a third node while its own is out.
# The return, which leaves that guest and brings the other home.
# It would hurt if pitlane undid what the person chose.

nodes 4
soak 10s
vm 101 on pve2
vm 102 on pve2
vm 401 on pve4 gib 16
at 1m ask drain pve2 yes
after handed-over 1m human moves 101 to pve4
after handed-over 5m ask done
until closed
expect guest 101 runs on pve4
expect guest 102 runs on pve2
