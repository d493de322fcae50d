# The plan is shown and nobody has agreed yet; the operator calls it off.
# The abort in Preparing: nothing was taken, so nothing is given back.
# It would hurt if the plan could still be approved afterwards.

nodes 3
ceph 2
mode approve
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after preparing 2m ask abort "not before the weekend"
after preparing 3m ask case 1 approve 6a49845e16d2
until 10m
expect request 2 refused
expect never did anything
