# A container is recovered from the node to which a drain moved it, and cannot start at home.
# Its return waits until the recovery has seen it run, and then takes it back to where it ran.
# It would hurt if the return and the recovery each left the start to the other.

nodes 4
soak 10s
containers restart
recovery rate pbs 200
restore-script
ct 401 on pve4 gib 2
at 63s ask drain pve4 yes
at 116s ask case 1 done
at 118s lock 401 backup
at 170s hook 401 missing on pve4
at 413s dies pve1
at 543s recovery off pve1 X
at 553s recovery approve pve1
until 18m
expect guest 401 runs on pve2
expect never migrate 401 to pve4 before journal guest-recovered
