# The owner of one HA guest has switched its failback off; HA moves it for the maintenance like the others.
# The verdict, which says beforehand that it will stay away, and the way home, which leaves it there and wakes nobody.
# It would hurt if pitlane moved it back against its owner's setting, or waited for HA for ever.

# Tests the check ha-candidates.
nodes 3
soak 1m
channels pager mail
vm 101 on pve2 ha
vm 102 on pve2 ha
failback off 101
at 10s ask drain pve2 yes
after handed-over 1m ask done "new firmware"
until closed
expect guest 101 runs on pve1
expect warned ha-keeps-away
expect never paged
