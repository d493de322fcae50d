# A container is on a bridge that only two nodes have.
# The plan: it goes where its bridge is.
# It would hurt if it arrived elsewhere and stayed down.

nodes 4
containers restart
bridge vmbr7 on pve2 pve4
ct 201 on pve2 bridge vmbr7
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
until 4m
expect guest 201 runs on pve4
expect migrate 201 1
