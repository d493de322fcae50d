# Two nodes of 64 GiB each run ballooned guests of 80 GiB in all, which use 10.
# A guest of 2 GiB has no place while configured sizes count in full.
# The no gives both figures, and names the setting that allows overcommit.

nodes 3 gib 64
vm 101 on pve1 gib 2
vm 201 on pve2 gib 40
vm 202 on pve2 gib 40
vm 301 on pve3 gib 40
vm 302 on pve3 gib 40
give 201 use 5
give 202 use 5
give 301 use 5
give 302 use 5
at 1m ask drain pve1 yes
at 2m status
until 3m
expect case 1 waits no-target
expect says "memory_overcommit"
