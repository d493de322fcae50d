# The leaving node has a staged change, and the emptiest node has the bridge only as a staged change.
# The verdict warns, and the container goes to the node whose bridge is active.
# It would hurt if the container stayed down, or a boot changed the network unannounced.

# Tests the check network.
nodes 3
soak 2m
containers restart
bridge vmbr7 on pve1 pve3
ct 101 on pve1 bridge vmbr7
vm 301 on pve3 gib 16
staged interface pve2 vmbr7 bridge
staged interface pve1 vmbr8 bridge
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect warned network-changes-staged
expect never migrate 101 to pve2
expect migrate 101 to pve3 1
