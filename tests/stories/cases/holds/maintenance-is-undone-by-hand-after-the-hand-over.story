# A colleague ends HA maintenance while the technician has the node open, and switched off.
# The hold after the hand-over: it is asked for again at once, and the page says no until it is.
# It would hurt if HA put guests on a machine as soon as it boots for a test.

nodes 3
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 ha gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m human maintenance off pve2
after handed-over 5m30s page pve2
after handed-over 8m technician opens pve2
after handed-over 10m human maintenance off pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did maintenance_on within 30s of "human maintenance off"
expect shown unsafe
