# The directory storage nas is declared shared, but pve2 has another file system there.
# pve3 differs only by recent writes.
# The VM goes to pve3.

nodes 3
channels oncall ops
shared-storage nas on pve1 pve2 pve3
node pve1 directory nas size 2000 used 700
node pve2 directory nas size 2000 used 3
node pve3 directory nas size 2000 used 701
vm 101 on pve1
vm 301 on pve3
give 101 storage nas
at 10s ask drain pve1 yes
until 5m
expect guest 101 runs on pve3
expect never migrate 101 to pve2
