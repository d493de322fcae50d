# The operator declares that every node has /dev/dri and what the VMs' args need.
# A container with that GPU and a VM with args are green, and move without a warning.
# Otherwise a cluster of equal nodes could never be drained.

nodes 3
soak 1m
recovery
every-node-offers /dev/dri args
ct 101 on pve1
vm 102 on pve1
give 101 setting lxc.mount.entry /dev/dri/renderD128 dev/dri/renderD128 none bind,create=file
give 102 setting args -kernel /srv/kernel
at 1m recovery cards
at 2m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect says "green 101"
expect says "green 102"
expect migrate 101 from pve1
expect never warned target-in-doubt
expect guests as before
