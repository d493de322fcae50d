# The smallest cluster that can be serviced at all: three nodes, three copies, everything with one to spare.
# That nothing is spare during the work follows from its design, so the plan has no warning.
# It would hurt if three nodes could never be serviced, or if operators learned to skip the warnings.

nodes 3
ceph 2
mode approve
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2
at 2m verdict pve2
at 3m ask approve
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "firmware is new"
until closed
expect never journal warned
expect journal closed ending=returned
