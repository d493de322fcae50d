# The NAS that holds a guest's disk is switched on twenty minutes after the nodes.
# No node can use the storage, so pitlane waits for it, and pages after a quarter of an hour.
# It starts the guest when the storage is back.

nodes 3
channels oncall ops
cluster-stop allowed
shared nas kind nfs server nas.example.org
vm 101 on pve1 noboot
lies 101 on nas
storage nas dies at-boot on pve1 pve2 pve3
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
after cluster-stopped 21m storage nas works on pve1 pve2 pve3
until closed
expect waits storage-missing
expect paged about stuck
expect did start on=101 1
expect guest 101 runs on pve1
