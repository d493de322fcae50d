# After the repair the disk under the directory storage data is not mounted, and Proxmox calls the storage active.
# The operators are paged.
# No guest returns until it is mounted.

nodes 3
soak 1m
channels oncall ops
shared-storage data on pve1
node pve1 directory data size 400 used 100
vm 101 on pve1
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
after handed-over 1m node pve1 directory data size 256 used 32
at 12m node pve1 directory data size 400 used 101
until closed
expect never journal proved before "used 101"
expect never migrate any to pve1 before "used 101"
expect paged about node-differs
