# A recovered VM does not start on its new node. The failed node returns, and its case closes.
# The closing notice names the guest that is still down.
# Otherwise the last message about the node would say that there is nothing to do.

nodes 3
channels pager ops
soak 10s
mode approve
recovery
restore-script
vm 101 on pve1 gib 4
give 101 setting rng0 /dev/hwrng only-on pve1
at 1m dies pve1
at 5m recovery off pve1 5N81-4D2W
at 6m recovery approve pve1 as alice
at 10m boots pve1
at 14m ask case 1 abort later
at 15m ask case 1 hands-off
until 20m
expect says "guest 101 still down"
