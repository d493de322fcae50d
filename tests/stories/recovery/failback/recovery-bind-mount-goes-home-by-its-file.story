# Two containers with a bind mount are brought back on other nodes. Proxmox migrates neither.
# 101 has shared disks, and goes home with a shutdown and a move of its file. Of 102 the plan says that it stays.
# It would hurt if the way home printed a command that Proxmox refuses.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2 device mp0
ct 102 on pve2 disk 8 device mp0
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 6m recovery paste 102
at 7m human starts 101
at 7m human starts 102
at 9m boots pve2
at 12m recovery home pve2
at 13m recovery go-home 101
until 15m
expect guest 101 runs on pve2
expect guest 102 runs on pve1
expect never migrate any
