# An alarm in mode act waits for the approval of a container's restart, and Alertmanager does not list it.
# A drain by hand takes the case over.
# It would hurt if the open case kept the operator from draining the node.

nodes 3
alertmanagers 1
ct 101 on pve1
at 10s flaps pve1 FAN3 times 3 every 2
at 1m check pve1
at 2m types "pitlane drain pve1 --yes"
until 4m
expect never did anything before 2m
expect journal handed-over
