# A node with Proxmox 8.4 is drained beside nodes with 9.
# The plan warns that its machine will not come back while it runs.
# The node is not upgraded, and the machine stays where it is.

# Tests the check processors.
nodes 3
soak 1m
node pve2 runs 8.4.14
vm 202 on pve2
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect warned home-is-older
expect guest 202 runs on pve1
