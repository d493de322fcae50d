# pve2 has the most room, but an older pve-container, which may not know the system of container 101.
# pve3 has the same version as pve1.
# The container goes to pve3.

nodes 3
channels oncall ops
node pve1 package pve-container 6.1.10
node pve2 package pve-container 6.1.4
node pve3 package pve-container 6.1.10
ct 101 on pve1
vm 301 on pve3
at 10s ask drain pve1 yes
until 5m
expect guest 101 runs on pve3
expect never migrate 101 to pve2
