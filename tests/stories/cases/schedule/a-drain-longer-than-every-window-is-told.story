# Every window of the calendar is shorter than the drain will take.
# The window that never comes: the reason says so, with what to change.
# It would hurt if the case waited for ever and nobody knew why.

nodes 3 gib 512
begins 2026-01-12T11:50:00Z
ceph 2
channels pager mail
when lunch Europe/Berlin mon-fri 13:00-13:20
vm 101 on pve2 gib 400
at 1m alarm pve2 FAN3
at 14m status
until 15m
expect told about waits-for-its-window
expect never did anything
