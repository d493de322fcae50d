# The BMC refuses to light the lamp; then somebody moves a guest onto the node that the technician has.
# The status: the lamp is named while nothing else is wrong, and the guest as soon as there is one.
# It would hurt if whoever looks read of a lamp while a guest ran on a machine that is about to be switched off.

nodes 3
ceph 1
bmc
locate
soak 10m
vm 101 on pve2
vm 102 on pve1
at 30s spoil BmcLocate refused for 3600
at 1m alarm pve2 FAN3
after handed-over 2m status
after handed-over 3m human moves 102 to pve2
after handed-over 5m status
after handed-over 6m human moves 102 to pve1
after handed-over 9m status
until 30m
expect waits came-aboard within 1m of "moves 102 to pve2"
expect case 1 waits effect-fails
