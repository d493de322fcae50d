# A node dies while its last VM is migrating away. When it is back, the drain is aborted, and a person starts that VM there again.
# No migration to the node has been tried, so one VM still goes first, while maintenance holds HA's container back.
# It would hurt if a guest that never left counted as proof that the node can receive guests.

nodes 3
soak 10s
containers restart
vm 201 on pve2
ct 202 on pve2 ha
vm 203 on pve2 gib 64
at 10s ask drain pve2 yes
after draining 55s dies pve2
at 10m boots pve2
at 13m ask abort "not today"
at 14m unlock 203
at 14m human starts 203
at 16m ask hands-off
until 30m
expect never journal arrived guest=203
expect migrate 201 to pve2 before did maintenance_off
expect guest 202 runs on pve2
