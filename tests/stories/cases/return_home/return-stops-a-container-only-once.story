# Every move of a container back to its node fails, and each try stops it.
# The return: after one failure the container stays where it runs, and a person is called.
# It would hurt if the container went down three times for nothing.

nodes 3
channels oncall ops
soak 2m
ct 101 on pve2 disk 8
at 1m ask drain pve2 yes
after handed-over 1m spoil-moves 101 times 12
after handed-over 2m ask done
at 20m types "pitlane accept 1 guests --reason later"
until closed
expect journal goes-home 1
expect paged about arrival-failed-101
expect guest 101 runs on pve1
