# A VM that has long arrived hangs just before the last two arrive together, and the cluster's list does not show it yet.
# The drain reads every guest again before the hand-over, and keeps the node.
# It would hurt if the node were called safe while one of its guests is down.

nodes 4
vm 101 on pve2 gib 2
vm 102 on pve2 gib 32
vm 103 on pve2 gib 32
at 10s ask drain pve2 yes
after draining 35s guest 101 hangs
after draining 50s page pve2
until 2m
# The cluster's list is four seconds late.
expect journal arrived 2 within 3s of "101 hangs"
expect waits guest-down guest=101
expect never journal handed-over
expect never shown safe
