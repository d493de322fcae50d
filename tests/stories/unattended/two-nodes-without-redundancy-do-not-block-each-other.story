# A power supply of pve2 has failed, then a fan of pve1, and HA would move a guest of each to the other.
# pitlane must offer the drain of pve1 with a warning, and carry it out after the approval.
# Otherwise each node would wait for the repair of the other.

nodes 3
action drain for psu
channels oncall ops
monitor webhook
short-waits
soak 20s
mode approve for psu
vm 101 on pve1 ha
vm 102 on pve1
vm 201 on pve2 ha
vm 301 on pve3
vm 302 on pve3
vm 303 on pve3
at 0s reports pve2 psu PS2 bad
at 1m reports pve1 fan "Fan 3" bad
at 15m ask case 2 approve
until 25m
expect warned target-at-risk risk=lost-redundancy
expect never migrate any from pve1 before journal approved
expect guest 101 runs on pve2
expect guest 102 runs on pve3
