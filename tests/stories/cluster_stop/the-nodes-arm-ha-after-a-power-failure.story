# After a stop with a deadline the nodes boot, and nobody orders the start. One guest of HA lacks "Start at boot", and one that HA keeps stopped has it.
# The nodes must arm HA before they start guests, and pitlane must see that nothing is left to do.
# Otherwise the first guest would stay off and the second would run, which a plain `poweroff` does not do.

nodes 3
cluster-stop allowed
vm 101 on pve1 ha noboot
stopped 201 on pve2 ha
vm 301 on pve3 ha
at 10s ask cluster stop within 8m
after cluster-stopped 1m power returns
until 15m
expect guest 201 is stopped on pve2
expect guest 101 runs on pve1
expect never did arm_ha
expect cluster is started
