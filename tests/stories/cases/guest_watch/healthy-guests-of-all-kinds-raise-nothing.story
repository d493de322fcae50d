# A VM with a heartbeat, one that reboots, one that a person pauses, a busy one without a balloon, an idle one without it, and a container move twice.
# Nobody is paged. The report has each pause, and calls the idle VM not observed.
# It would hurt if a reboot woke somebody, or if a guest that showed nothing were called fine.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 heartbeat
vm 102 on pve2 heartbeat
vm 103 on pve2 heartbeat
vm 104 on pve2 busy
vm 105 on pve2
ct 201 on pve2 busy
at 0s guest 102 after move 1 by 0s reboots for 80
at 0s guest 102 after move 2 by 0s reboots for 80
at 10s ask drain pve2 yes
after handed-over 3m ask done
at 8m human pauses 103
at 20m report 1
until 21m
expect never paged
expect journal closed ending=returned
expect says "5 were seen alive, and 1 could not be observed"
