# Ten minutes into a soak of one hour the process dies, and nobody starts it again for an hour and a half.
# What it did not see does not count: the whole hour is soaked after its return.
# Then everything goes back.

nodes 3
ceph 2
soak 1h
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 10m pitlane dies for 5400
until closed
expect never journal proved within 149m of "pitlane dies"
expect journal closed ending=returned
