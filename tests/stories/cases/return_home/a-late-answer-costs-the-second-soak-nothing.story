# The node crashes while its guest returns. In the soak that follows its boot, it answers late once.
# That soak goes on too.
# Otherwise the guest would stay away longer for a fault of the connection.

nodes 3
soak 4m
vm 101 on pve2 gib 24
at 1m ask drain pve2 yes
after handed-over 2m ask done
after giving-back 5s dies pve2
after giving-back 2m boots pve2
after giving-back 5m spoil PveNode slow for 30
until closed
expect journal proof-begins 2
expect journal proved 2
expect journal proved within 3m of "spoil PveNode"
