# The repaired node has a fault whose case was aborted.
# The plan says why its guest cannot move back, and the order is refused.
# It would hurt if the plan advised a migration that pitlane itself refuses.

nodes 3
action drain for psu
mode approve
recovery rate pbs 200
restore-script
soak 2m
size pve2 gib 128
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done
at 20m alarm pve2 psu:PS1
at 22m ask case 2 abort "later"
at 24m recovery home pve2
at 25m recovery failback pve2
until 27m
expect says "cannot move back yet"
expect request 5 refused
