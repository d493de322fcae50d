# No packet reaches the first VM that returns. It runs, and has its heartbeat.
# The others wait for its traffic. It pages after 90 s, and the return goes on by itself when the switch is fixed.
# It would hurt if the VM counted as alive, and all guests followed it to a node that lacks their VLAN.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 2 heartbeat busy
vm 102 on pve2 heartbeat busy
vm 103 on pve2 heartbeat busy
at 0s guest 101 after move 2 by 0s traffic is cut off
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 10m guest 101 traffic flows
until closed
expect paged about after-move-101 within 125s of journal home guest=101
expect paged 1
expect waits guest-cut-off
expect never migrate 102 to pve2 before 10m
expect journal receives-again guest=101
expect guests as before
