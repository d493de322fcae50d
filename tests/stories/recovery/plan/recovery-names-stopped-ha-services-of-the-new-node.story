# A node fails, and HA assigns its guest to a node on which HA's daemons do not run.
# The recovery plan names the daemons, and the guest runs once they are started.
# Otherwise the operator would be left waiting for HA.

nodes 2
qdevice 1
recovery
vm 201 on pve2 gib 2 ha
ha-never-ran pve1
at 1m dies pve2
at 8m recovery plan pve2
at 9m boots pve2
at 14m recovery plan pve2
at 15m service pve1 pve-ha-lrm runs
at 15m service pve1 pve-ha-crm runs
until 18m
expect says "HA cannot start it, because pve1 does not run"
expect journal outage-over
