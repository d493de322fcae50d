# A drain that goes wrong would overrun the time box; the policy says back_out.
# The latest safe abort: while everything can still be home in time, the drain is called off by itself, before the hand-over.
# It would hurt if a job of thirty minutes at noon became one of hours, and nobody could say when it ends.

nodes 3 gib 256
ceph 2
channels pager mail
time-box 1h
on-overrun back-out
move-within 10m
vm 101 on pve2 gib 8
vm 102 on pve2 gib 64
at 30s spoil-moves 102 times 20
at 1m flaps pve2 FAN3 times 3 every 60
after draining 1m time-box
after draining 30m time-box
after giving-back 2m time-box
after closed 1m report 1
until 2h
expect never journal handed-over
expect journal closed within 1h of journal drain-begins
expect guests as before
