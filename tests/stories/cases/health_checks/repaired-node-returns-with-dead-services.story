# HA's worker and chrony do not start after the repair.
# An operator is paged.
# The node is verified only when both run.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
vm 102 on pve1 ha
at-boot service pve1 pve-ha-lrm stops
at-boot service pve1 chrony stops
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 12m service pve1 pve-ha-lrm runs
at 16m service pve1 chrony runs
until closed
expect never journal proved before "chrony runs"
expect never migrate any to pve1 before "chrony runs"
expect paged about node-differs
