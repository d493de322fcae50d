# A node returns with a stopped service. After a minute that one runs, and the node has stopped answering.
# The case's wait gives the second reason.
# Otherwise the operator would look for a fault that is over.

nodes 3
channels pager ops
vm 101 on pve1
at 10s ask drain pve1 yes
after handed-over 5s service pve1 pvestatd stops
after handed-over 10s ask done
after proving 1m service pve1 pveproxy stops
after proving 1m service pve1 pvestatd runs
after proving 2m status
until 5m
expect says "status of case 1: health checks not passed yet: cannot read the node"
