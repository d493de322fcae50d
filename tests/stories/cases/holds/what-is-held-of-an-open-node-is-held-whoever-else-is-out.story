# pve2 is open. A person puts pve3 into maintenance, and clears the noout of pve2 by mistake.
# The flag: it is set again, whoever else is out: the node is open already, and without it Ceph begins to copy.
# It would hurt if the simulated world called that unsafe, or pitlane left an open node without its flag.

nodes 4
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m technician opens pve2
after handed-over 5m human maintenance on pve3
after handed-over 6m human noout off pve2
until 1h
expect did noout_on within 30s of "human noout off"
expect held noout on pve2
