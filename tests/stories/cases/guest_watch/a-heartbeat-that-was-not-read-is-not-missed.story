# After the move of an idle VM, QEMU's monitor does not answer, so Proxmox has no heartbeat of it.
# Nobody is paged, and the node stays open to other guests.
# It would hurt if a person were woken and told to reset a healthy VM, because of a value that nobody had read.

nodes 3
channels pager ops
vm 101 on pve2 heartbeat
at 10s ask drain pve2 yes
after handed-over 40s guest 101 has a busy monitor
until 12m
expect never paged
expect never journal trouble-after-move
expect case 1 is handed-over
