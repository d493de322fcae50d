# The answer to the request for HA maintenance is lost, the service restarts, and the drain is cancelled.
# Once maintenance is off, the case says that the earlier request may still arrive, and until when.
# Otherwise operators would read "not yet off" of a maintenance that is off.

nodes 3
vm 101 on pve2 ha
at 0s spoil HelperMaintenance slow times 1
at 1m ask drain pve2 yes
after draining 2s pitlane dies for 2
after draining 3s ask abort "wrong node"
after giving-back 20s status
until closed
expect says "HA maintenance is off, but an earlier request to set it may still arrive; that request expires at"
expect nothing held
