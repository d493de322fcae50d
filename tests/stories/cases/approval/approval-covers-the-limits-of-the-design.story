# Three nodes have no vote to spare during a drain, and a container restarts.
# Neither is a warning, but both are part of the hash, as in the approvals that 0.2.0 stored.
# An approval with that hash starts the drain.

nodes 3
mode approve
ct 101 on pve2
at 0s ask drain pve2
at 1m ask approve f3500d4c6f3a
until 4m
expect request 2 accepted
expect migrate 101 from pve2
expect says "Downtime: container 101"
expect journal warned 1
expect warned container-restarts 1
