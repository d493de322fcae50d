# The same overbooked cluster, with memory_overcommit set to 2.
# A node with 80 GiB of guests is drained, and the guests spread over the others.
# All come back to their node.

nodes 3 gib 64
soak 1m
memory-overcommit 2
vm 101 on pve1 gib 2
vm 201 on pve2 gib 40
vm 202 on pve2 gib 40
vm 301 on pve3 gib 40
vm 302 on pve3 gib 40
give 201 use 5
give 202 use 5
give 301 use 5
give 302 use 5
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect journal handed-over
expect guests as before
