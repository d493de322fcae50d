# A VM and a container are shut down from inside, long after their moves. No task of Proxmox shows that.
# The operators are told, and they return stopped. One that a person has started again returns running.
# It would hurt if pitlane started a server that its owner has retired.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
vm 102 on pve2
ct 201 on pve2
ct 202 on pve2
at 10s ask drain pve2 yes
after handed-over 15m guest 101 crashes
after handed-over 15m guest 201 crashes
after handed-over 15m guest 202 crashes
after handed-over 18m human starts 202
after handed-over 20m ask done
until closed
expect never paged
expect never did start
expect told about stays-off-101 within 2m of "101 crashes"
expect says "stays off. The same holds for guest 201"
expect guest 101 is stopped on pve2
expect guest 201 is stopped on pve2
expect guest 102 runs on pve2
expect guest 202 runs on pve2
expect journal runs-again guest=202 before 20m
