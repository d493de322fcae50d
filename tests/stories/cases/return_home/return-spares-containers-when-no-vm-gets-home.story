# Every migration of the VM to its repaired node fails.
# The container keeps running where it is.
# It would hurt if it were stopped for a node that runs no guest.

nodes 3
channels oncall ops
soak 2m
ct 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 1m spoil-moves 102 times 12
after handed-over 2m ask done
at 20m types "pitlane accept 1 guests --reason later"
until closed
expect never migrate 101 to pve2
expect guest 101 runs on pve3
expect guest 102 runs on pve1
