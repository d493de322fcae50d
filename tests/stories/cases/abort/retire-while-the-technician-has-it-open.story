# The operator retires a node while the technician still has the machine open.
# Retire: it is off, but somebody works on it and may close and start it: first "hands off", then HA maintenance ends.
# It would hurt if HA sent its guests into the machine the moment that it boots, with a hand in it.

nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m ask retire "board burnt, no spare"
after handed-over 40m ask abort "board burnt, no spare"
after handed-over 45m technician leaves pve2
after handed-over 46m ask hands-off
after handed-over 47m ask retire "board burnt, no spare"
until closed
expect guest 101 runs on pve1
expect guest 102 runs on pve3
expect never did maintenance_off before "ask hands-off"
