# After a stop with a deadline, pve3 does not boot, and nobody orders the start.
# The others must wait five minutes for it and then arm HA, which recovers its guest.
# Otherwise that guest would stay off, where HA brings it back after a plain `poweroff`.

nodes 3
cluster-stop allowed
vm 101 on pve1 ha noboot
stopped 201 on pve2 ha
vm 301 on pve3 ha
at 10s ask cluster stop within 8m
after cluster-stopped 1m power returns pve1 pve2
until 20m
expect guest 301 runs on pve2
expect never did arm_ha
