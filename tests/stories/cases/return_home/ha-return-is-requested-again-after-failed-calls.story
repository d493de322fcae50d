# HA has restarted a guest elsewhere after its node failed, so pitlane has to request its return.
# The first three requests do not reach Proxmox.
# That is no refusal by HA: the request is repeated, and the guest returns.

nodes 4
soak 1m
vm 101 on pve2 ha
at 10s ask drain pve2 yes
after draining 5s dies pve2
after stranded 5m boots pve2
after handed-over 1m ask done
after giving-back 0s spoil PveMigrate unreachable times 3
until 30m
expect journal closed ending=returned 1
expect guests as before
