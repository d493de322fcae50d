# A fan fails at twenty past six in the morning, and the policy lets work begin in staffed hours only.
# The window: the verdict says when it opens, people are told once, and the drain begins by itself when it does.
# It would hurt if guests were moved while nobody is there, or if the case were forgotten until somebody looked.

# Tests the check window.
nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
channels pager mail
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 20m verdict pve2
at 20m status
until 45m
expect never did anything before 40m
expect told about waits-for-its-window 1
expect journal handed-over
