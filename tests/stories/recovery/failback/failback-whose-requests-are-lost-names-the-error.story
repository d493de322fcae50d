# No request to migrate a recovered guest back reaches Proxmox.
# pitlane must try again, and then name the last error.
# Otherwise the operator would have to search pitlane's log.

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
at 18m spoil PveMigrate unreachable for 600
at 18m recovery failback pve2
until 25m
expect never migrate 101
expect says "Proxmox has started no migration: not reachable"
expect never says "Proxmox has started no migration" within 2m of "recovery failback pve2"
