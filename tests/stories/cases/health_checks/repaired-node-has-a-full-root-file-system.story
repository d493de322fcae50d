# The node comes back with a full root file system.
# The health checks name it and page, and no guest returns before space is freed.
# It would hurt if a container went home and could not start there.

nodes 3
soak 1m
channels oncall ops
ct 101 on pve1
vm 102 on pve1 ha
at-boot root-space pve1 full
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 16m root-space pve1 free
until closed
expect never journal proved before "root-space pve1 free"
expect never migrate any to pve1 before "root-space pve1 free"
expect paged about node-differs
expect guest 101 runs on pve1
