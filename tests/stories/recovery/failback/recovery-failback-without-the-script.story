# pitlane has no key for the script, and two guests are recovered by pasted commands.
# The failback moves one through the API, although its first request is lost.
# It does not try the other, whose old cloud-init drive it cannot free, and says so.

nodes 3
channels pager ops
recovery rate pbs 200
soak 10s
vm 101 on pve2
vm 102 on pve2 cloudinit
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 7m recovery paste 101
at 7m recovery paste 102
at 10m boots pve2
at 12m ask done "changed the board"
at 18m spoil PveMigrate unreachable times 1
at 18m recovery failback pve2
at 24m recovery home pve2
until 25m
expect guest 101 runs on pve2
expect never migrate 102
expect says "pitlane cannot free its old cloud-init drive"
