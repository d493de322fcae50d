# The policy says back_out, and going and coming back alone take longer than its time box.
# The time box before the drain: what would be called off as soon as it begins is not begun, and that is told.
# It would hurt if customers were moved away and back for nothing.

nodes 3 gib 512
ceph 2
channels pager mail
time-box 30m
on-overrun back-out
vm 101 on pve2 gib 400
at 1m flaps pve2 FAN3 times 3 every 60
after preparing 2m status
until 10m
expect case 1 waits time-box-too-short
expect never did anything
