# After the work, most of the node's memory is in use.
# Each of its two HA guests would fit, but not both.
# Maintenance is kept until the memory is free, and somebody is paged.

nodes 3 gib 128
soak 1m
channels pager ops
vm 101 on pve2 gib 30 ha
vm 102 on pve2 gib 30 ha
at 10s ask drain pve2 yes
after handed-over 1m node pve2 uses 108
after handed-over 3m ask done
at 15m node pve2 uses 2
until 25m
expect never migrate any to pve2 before 15m
expect paged about return-waits
expect guests as before
expect nothing held
