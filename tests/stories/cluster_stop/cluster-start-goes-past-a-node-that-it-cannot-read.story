# pve2 is too slow to be read when a stop is taken back.
# After half a minute, the guests of the other nodes start.
# Its own guest follows when it answers.

nodes 3
vm 101 on pve1
vm 102 on pve2
startup 102 order 1
at 10s ask cluster stop
at 5m slow-node pve2 on
at 5m ask cluster start
at 12m slow-node pve2 off
until closed
expect never did start before 320s
expect did start on=101 before 6m
expect guests as before
