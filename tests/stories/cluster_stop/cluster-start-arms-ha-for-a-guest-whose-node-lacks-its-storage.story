# After a cold start, pve3 lacks the shared storage of an HA guest and of a file server, for whose share another HA guest waits.
# pitlane gives the first two up and arms HA, which starts the HA guest on another node.
# Otherwise that guest would stay off for the sake of one that cannot start, although a plain boot would have brought it up.

nodes 3
channels oncall ops
cluster-stop allowed
vm 301 on pve3 ha
vm 303 on pve3 ha
vm 318 on pve3
address 318 10.50.0.9
shared vault kind nfs server 10.50.0.9 by guest 318
lies 303 on vault
storage ceph-vm dies at-boot on pve3
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until 20m
expect did arm_ha
expect guest 301 runs on pve1
