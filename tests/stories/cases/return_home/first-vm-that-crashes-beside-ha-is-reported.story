# The first VM returns while HA still ends its maintenance mode, and crashes on arrival.
# Somebody is paged, and the VM is started again.
# It would hurt if a crash in those seconds passed for a stop that needs no word.

nodes 3 gib 64
channels pager ops
soak 10s
bmc
monitor proxmox bmc
ceph 2
vm 201 on pve2 gib 4 cpus 2 ha
vm 202 on pve2 gib 4 cpus 2
at 0s guest 202 has heartbeat
at 1s guest 202 after move 2 by 0s crashes
at 240s ask drain pve2 yes
after handed-over 30s technician opens pve2
after handed-over 50s technician closes pve2
after handed-over 2m ask done
until 20m
expect paged about arrival-failed-202
expect guest 202 runs on pve2
