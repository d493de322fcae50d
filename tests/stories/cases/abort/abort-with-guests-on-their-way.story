# The operator calls it off with one guest away, two on their way, and HA's own still aboard.
# The abort in Draining: what runs ends, then everybody goes home and noout and HA maintenance are given back.
# It would hurt if a guest were left on a strange node, or a migration torn in the middle.

nodes 3 gib 256
ceph 2
vm 101 on pve2 ha gib 32
vm 102 on pve2 gib 4
vm 103 on pve2 gib 64
vm 104 on pve2 gib 64
ct 105 on pve2
containers restart
at 1m flaps pve2 FAN3 times 3 every 60
after draining 55s ask abort "wrong machine"
until closed
expect never did cancel_task
expect journal closed ending=aborted
