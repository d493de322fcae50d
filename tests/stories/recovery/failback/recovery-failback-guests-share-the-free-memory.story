# The repaired node has memory for either of its guests, but not for both.
# The plan says so and prints one command, and the order moves one guest.
# It would hurt if the pasted commands left the node out of memory.

nodes 3 gib 128
recovery rate pbs 200
soak 2m
vm 101 on pve2 gib 32
vm 102 on pve2 gib 32
vm 103 on pve1 gib 64
at 2m dies pve2
at 5m recovery begin pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 7m recovery paste 102
at 12m boots pve2
at 14m ask done
at 20m human moves 103 to pve2
at 25m recovery home pve2
at 26m recovery failback pve2
until 32m
expect says "qm migrate 101 pve2"
expect journal Failback kind=moved 1
expect says "Guest 102 does not fit after the others"
expect says "102 (vm102) does not fit on pve2 once the guests above are back"
