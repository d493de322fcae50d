# The policy says back_out, and the time box runs out while the technician has the machine open.
# The choice: the person on call is paged at the latest safe abort and chooses; nothing is taken out of the technician's hands.
# It would hurt if guests came home to an open chassis because a clock said so.

nodes 3
ceph 2
channels pager mail
time-box 1h
on-overrun back-out
soak 30m
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m time-box
after handed-over 5m technician opens pve2
after handed-over 50m ask abort "it takes too long today"
after handed-over 55m technician closes pve2
after handed-over 56m ask hands-off
after proving 1m time-box
until closed
expect paged about late
expect never migrate any to pve2 before "ask hands-off"
expect migrate any to pve2
