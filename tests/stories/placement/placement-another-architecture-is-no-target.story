# The emptiest node has an ARM processor, and a container for x86-64 has to leave its node.
# The container goes to the fuller node of its own architecture, and its recovery would too.
# It would hurt if the container was stopped and moved to a node that cannot run it.

nodes 3
recovery
containers restart
node pve2 architecture aarch64
ct 101 on pve1
vm 301 on pve3 gib 64
at 1m recovery cards
at 2m ask drain pve1 yes
until 5m
expect never migrate 101 to pve2
expect guest 101 runs on pve3
