# After the repair one port of a bond runs at a tenth of its speed, and the other is in the wrong socket of the switch.
# The technician is called back at once, and moves the cable. An operator accepts the slow port, which needs no further report.
# It would hurt if guests returned to a node that has a twentieth of its bandwidth.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
at-boot interface pve1 ens1f0 speed 1000
at-boot interface pve1 ens1f1 miswired
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 12m interface pve1 ens1f1 plugged
at 13m ask done
at 20m ask accept ens1f0 "the right cable is ordered"
until closed
expect says "ens1f1 is missing from bond0"
expect says "ens1f0 runs at 1000 Mbit/s instead of 10000"
expect journal proof-broken within 3m of "ask done"
expect never migrate any to pve1 before "accept ens1f0"
expect guests as before
