# While the guests return, the nodes are too busy to list their storages in time.
# The VM goes home, because it keeps running if that fails. The container would be stopped, so it waits.
# It is not given up: it returns when its node answers again.

nodes 3
containers restart
ct 101 on pve1
vm 102 on pve1
at 1m ask drain pve1 yes
after handed-over 1m ask done
after proving 1m spoil PveStorages slow for 900
until closed
expect guests as before
expect migrate 102 to pve1 within 14m of "spoil PveStorages"
expect never migrate 101 to pve1 within 14m of "spoil PveStorages"
