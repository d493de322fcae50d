# A site has set packing.cpu_overcommit, and the other nodes have reached that limit.
# The verdict is NO, and names the setting and both figures.
# Otherwise the operator would look for the limit in Proxmox.

nodes 3
channels pager ops
cpu-overcommit 1
vm 101 on pve1 cpus 4
vm 201 on pve2 cpus 14
vm 301 on pve3 cpus 14
at 10s check pve1
until 30s
expect shown no
expect says "4 more would exceed the 16 that packing.cpu_overcommit allows"
