# A node comes back from its new firmware while no Alertmanager answers.
# The proof: that no alarm fires is known only while somebody lists, so the soak begins when Alertmanager is heard again.
# It would hurt if a node went back into service because nobody could say what was wrong with it.

nodes 3
soak 10m
alertmanagers 2
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 5m alertmanager 1 dies
after handed-over 5m alertmanager 2 dies
after handed-over 10m ask done "firmware is new"
after handed-over 40m alertmanager 1 restarts
after handed-over 40m alertmanager 2 restarts
until closed
expect never journal proof-begins before "alertmanager 1 restarts"
expect journal proof-begins
