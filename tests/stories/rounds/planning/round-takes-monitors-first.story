# New Ceph packages; the emptiest node has no monitor, and pitlane runs on a node that has one.
# The nodes with monitors go first, pitlane's own as the last of them; an order that says otherwise is warned of.
# It would hurt if OSDs ran a newer version than the monitors.

nodes 4
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 202 on pve2
vm 301 on pve3
self guest 101
system all offers ceph-osd 18.2.8-pve1
at 10s round plan
at 20s round plan "order: [pve4]"
at 30s round plan "except: [pve2]"
at 40s round plan "reboot: never"
until 1m
expect says "puts pve4 before pve3, which runs a Ceph monitor" 1
