# The VM that tries the node can never migrate home.
# Maintenance ends when an operator names the container that waits.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
ct 102 on pve1 ha
at 10s ask drain pve1 yes
after handed-over 1m spoil-moves 101 times 12
after handed-over 2m ask done
at 12m ask retry 102
at 20m types "pitlane accept 1 guests --reason later"
until closed
expect paged about arrival-failed-101
expect never migrate 102 to pve1 before 12m
expect guest 102 runs on pve1
expect nothing held
expect guest 101 runs on pve3
