# A container does not start on its target, and then cannot be read.
# The node is not handed over meanwhile.
# So the container can still be brought back.

nodes 3
channels pager ops
soak 1m
containers restart
ct 101 on pve2
at 30s hook 101 missing on pve1
at 30s hook 101 missing on pve3
at 1m ask drain pve2 yes
after draining 50s spoil PveGuest refused for 180
until 12m
expect never journal handed-over
expect guest 101 runs on pve2
