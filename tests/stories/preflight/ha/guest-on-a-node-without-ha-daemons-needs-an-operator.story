# While pitlane is dead, a node fails, and HA assigns its guest to a node on which HA's daemons do not run.
# That node needs an operator until the daemons are started, but not before it has the guest.
# Otherwise the guest would stay down while the status says that nobody is needed.

nodes 2
qdevice 1
recovery
vm 201 on pve2 gib 2 ha
ha-never-ran pve1
at 4m recovery needs pve1
at 5m pitlane dies for 600
at 6m dies pve2
at 11m boots pve2
at 17m recovery needs pve1
at 18m service pve1 pve-ha-lrm runs
at 18m service pve1 pve-ha-crm runs
at 21m recovery needs pve1
until 22m
expect says "next to act: nobody" before 5m
expect says "an operator. HA cannot start guest 201" 1
expect says "next to act: nobody" after 20m
expect guest 201 runs on pve1
