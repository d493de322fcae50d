# A node with a running container is to be drained while no node lists its storages in time.
# pitlane must not move the container until a target has answered.
# Otherwise it could be stopped and moved, and then not start, because its storage hangs there.

nodes 3
containers restart
ct 103 on pve2
at 1s spoil PveStorages slow for 300
at 1m flaps pve2 FAN3 times 3 every 20
until 10m
expect never migrate 103 from pve2 before 5m
expect migrate 103 from pve2
