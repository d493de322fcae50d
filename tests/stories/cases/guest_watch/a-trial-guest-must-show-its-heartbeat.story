# The policy sends one VM ahead, and it needs two minutes to reboot after its move.
# The others wait. It pages after 90 s without a sign, and the drain goes on by itself when it answers.
# It would hurt if the trial counted as passed because QEMU runs.

nodes 3
channels pager ops
canary
vm 101 on pve2 gib 2 heartbeat
vm 102 on pve2 heartbeat
vm 103 on pve2 heartbeat
vm 104 on pve2 heartbeat
at 0s guest 101 after move 1 by 0s reboots for 150
at 10s ask drain pve2 yes
until 10m
expect never migrate 102 from pve2 before paged
expect waits guest-silent
expect journal answers-again guest=101
expect journal handed-over after journal answers-again
