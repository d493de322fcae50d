# A node is reinstalled during its case, and comes back with a new SSH host key.
# An operator is called at once, and the guest returns when the key is known.
# Otherwise pitlane would say that it goes on by itself, and name no remedy.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
at 10s ask drain pve1 yes
at 3m shuts-down pve1
at 4m spoil HelperLinks host-key for 900
at 5m boots pve1
at 10m ask done
until closed
expect paged about node-differs before 11m
expect never migrate any to pve1 before 19m
expect guests as before
