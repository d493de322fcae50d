# HA would stop a container to bring it home.
# A VM tries the node before maintenance ends.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
ct 102 on pve1 ha
at 10s ask drain pve1 yes
after handed-over 2m ask done
until closed
expect did maintenance_off after journal home guest=101
expect guest 102 runs on pve1
expect nothing held
