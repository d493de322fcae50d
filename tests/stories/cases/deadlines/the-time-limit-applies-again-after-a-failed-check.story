# A repair is done in time, and its soak outlasts the time limit. Ceph fails to answer once, and later the fan fails again.
# Nobody is paged until the fan fails. Then the exceeded limit is reported too.
# It would hurt if a good repair woke somebody, or if a bad one had no limit.

nodes 3
ceph 1
channels pager ops
time-box 20m
soak 30m
vm 101 on pve2
at 10s flaps pve2 FAN3 times 3 every 2
at 5m sensor pve2 FAN3 good
at 6m ask done
at 23m spoil CephLook unreachable for 90
at 30m alarm pve2 FAN3
until 33m
expect never paged before 30m
expect paged about overrun
expect case 1 is handed-over
