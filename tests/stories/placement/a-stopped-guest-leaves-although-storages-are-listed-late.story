# The plan moves a stopped guest, and then no node lists its storages in time, as when a backup share hangs.
# pitlane must still move that guest, because it is not started on its target.
# Otherwise it would stay on the node against the plan, and start there when the technician switches the node on.

nodes 3
soak 1m
vm 100 on pve2 ha
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
stopped 104 on pve2
at 10s ask drain pve2 yes
after draining 0s spoil PveStorages slow for 120
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 5m ask done "cleaned"
until closed
expect migrate 104 from pve2 before journal handed-over
expect guests as before
