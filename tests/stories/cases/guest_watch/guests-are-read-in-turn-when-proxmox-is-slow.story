# After a case has closed, Proxmox reports only four guests in the time of one turn. Then twelve VMs panic.
# All are read in turn and reported, as soon as on a quick node.
# It would hurt if the same few guests were read again and again, and the others never.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 1 heartbeat
vm 102 on pve2 gib 1 heartbeat
vm 103 on pve2 gib 1 heartbeat
vm 104 on pve2 gib 1 heartbeat
vm 105 on pve2 gib 1 heartbeat
vm 106 on pve2 gib 1 heartbeat
vm 107 on pve2 gib 1 heartbeat
vm 108 on pve2 gib 1 heartbeat
vm 109 on pve2 gib 1 heartbeat
vm 110 on pve2 gib 1 heartbeat
vm 111 on pve2 gib 1 heartbeat
vm 112 on pve2 gib 1 heartbeat
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 6m guest 101 status takes 3s
at 6m guest 102 status takes 3s
at 6m guest 103 status takes 3s
at 6m guest 104 status takes 3s
at 6m guest 105 status takes 3s
at 6m guest 106 status takes 3s
at 6m guest 107 status takes 3s
at 6m guest 108 status takes 3s
at 6m guest 109 status takes 3s
at 6m guest 110 status takes 3s
at 6m guest 111 status takes 3s
at 6m guest 112 status takes 3s
at 7m guest 101 panics
at 7m guest 102 panics
at 7m guest 103 panics
at 7m guest 104 panics
at 7m guest 105 panics
at 7m guest 106 panics
at 7m guest 107 panics
at 7m guest 108 panics
at 7m guest 109 panics
at 7m guest 110 panics
at 7m guest 111 panics
at 7m guest 112 panics
until 12m
expect journal closed before 6m
expect journal trouble-after-move 12 within 150s of "101 panics"
expect paged 1
