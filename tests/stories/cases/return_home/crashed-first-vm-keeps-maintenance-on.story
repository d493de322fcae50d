# The VM that tries the node arrives stopped and is started again.
# Maintenance stays on until a retry all the same.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
ct 102 on pve1 ha
at 10s ask drain pve1 yes
after handed-over 1m spoil-move 101 stopped-at-target
after handed-over 2m ask done
at 12m ask retry
until closed
expect paged about arrival-failed-101
expect never migrate 102 to pve1 before 12m
expect guest 102 runs on pve1
expect nothing held
