# A person undoes a drain completely by hand. Before anybody closes the case, the node is off for a few minutes.
# pitlane sets no flag again.
# It would hurt if HA maintenance came back after the reboot, and moved the guests away unasked.

nodes 3
ceph 2
vm 101 on pve2
vm 102 on pve2
at 1m types "pitlane drain pve2 --yes"
after handed-over 2m pitlane dies for 600
after handed-over 3m human noout off pve2
after handed-over 3m human maintenance off pve2
after handed-over 4m human moves 101 to pve2
after handed-over 6m human moves 102 to pve2
after handed-over 15m dies pve2
after handed-over 956s boots pve2
after handed-over 17m human starts 101
after handed-over 17m human starts 102
after handed-over 25m ask done "undone by hand"
until closed
expect journal waits wait=undone-by-hand
expect journal proved-without-soak 1
expect never did noout_on after 5m
expect journal closed ending=returned
expect guest 101 runs on pve2
