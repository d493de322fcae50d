# lxcfs runs on the container's node and is dead on pve2.
# The drain avoids pve2.
# The container restarts on pve3.

nodes 3
containers restart
ct 101 on pve1
vm 301 on pve3
at 1s service pve1 lxcfs runs
at 1s service pve2 lxcfs stops
at 1s service pve3 lxcfs runs
at 10s ask drain pve1 yes
until 5m
expect never migrate 101 to pve2
expect guest 101 runs on pve3
