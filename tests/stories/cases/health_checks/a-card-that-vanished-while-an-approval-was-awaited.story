# A network port loses its link; while the approval is awaited the card falls off the bus, and the alarm ends with it.
# Every port that is left is well, and an hour later the alarm still looks like a false one.
# pitlane listed the card before: it calls nothing false, and believes no repair until the card is listed again.

nodes 3
ceph 1
bmc
mode approve
soak 10m
vm 101 on pve2 ha
at 1m alarm pve2 nic:eno2
at 20m pulled pve2 "network card" eno2
at 21m clears pve2 nic:eno2
at 2h30m ask approve
after handed-over 5m technician opens pve2
after handed-over 10m technician closes pve2
after handed-over 15m ask done "the transceiver was dirty"
after handed-over-2 5m technician opens pve2
after handed-over-2 6m put-in pve2 "network card" eno2 NIC-9
after handed-over-2 8m technician closes pve2
after handed-over-2 12m ask done "card reseated"
until closed
expect never journal false-alarm
expect never journal proved before "put-in pve2"
expect journal proved
