# While pitlane is away, a person clears noout and HA maintenance mode, and moves the guests of a drained node back.
# pitlane says so, sets nothing again, and closes the case after one "done".
# It would hurt if HA maintenance came back and moved the guests away again.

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
after handed-over 20m ask done "undone by hand"
until closed
expect journal waits wait=undone-by-hand
expect journal proved-without-soak 1
expect journal noout-set-again 0
expect journal closed ending=returned
expect guest 101 runs on pve2
