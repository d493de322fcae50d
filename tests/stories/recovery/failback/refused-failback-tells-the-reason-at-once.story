# Proxmox refuses the migration that would take a recovered guest back.
# pitlane must tell the operator Proxmox's reason at once.
# Otherwise the operator would wait for minutes, and then search pitlane's log.

nodes 3
channels pager ops
recovery rate pbs 200
soak 10s
vm 101 on pve2
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 7m recovery paste 101
at 10m boots pve2
at 12m ask done "changed the board"
at 18m spoil PveMigrate refused for 600
at 18m recovery failback pve2
until 25m
expect never migrate 101
expect says "Proxmox refuses the migration: permission denied" within 30s of "recovery failback pve2"
