# After the repair, container 101 does not start on its home node.
# The VM goes home first. The container is taken back to where it ran, and started.
# It would hurt if it were left stopped.

nodes 3
channels oncall ops
soak 2m
ct 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 1m hook 101 missing on pve2
after handed-over 2m ask done
at 20m types "pitlane accept 1 guests --reason later"
until closed
expect guest 101 runs on pve3
expect never migrate 101 to pve2 within 5s of migrate 102 to pve2
