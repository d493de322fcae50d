# A page shows one recovered guest. A second one is recovered, the node is repaired, and the old page orders the failback.
# The order is refused, and names both guests. From a new page both move back.
# It would hurt if a guest were migrated, or a container restarted, that nobody had seen on the list.

nodes 3
channels pager ops
recovery
soak 2m
vm 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 4m recovery begin pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 8m page loads recovery/pve2
at 9m recovery paste 102
at 12m boots pve2
at 14m ask done "changed the board"
at 1310s page sends
at 22m recovery failback pve2
at 23m page loads recovery/pve2
at 1430s page sends
at 24m recovery failback pve2
until 28m
expect request 4 refused
expect never journal Failback before 24m
expect guest 101 runs on pve2
expect guest 102 runs on pve2
