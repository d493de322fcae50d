# HA recovers a guest to a node where it cannot start, and that node is drained later.
# The drain names the state `error` and its remedy.
# It would hurt if it waited for ever with nothing to do for anybody.

nodes 3
channels pager ops
mode approve
vm 112 on pve1 gib 2 cdrom local:iso/tools.iso ha
at 1m dies pve1
at 7m boots pve1
at 10m ask drain pve2 yes
until 15m
expect case 1 is draining
expect case 1 waits ha-guest-in-error
