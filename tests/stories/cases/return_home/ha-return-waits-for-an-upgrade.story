# An HA guest cannot return, because its node runs an older Proxmox.
# The operators are paged, and the guest returns after the upgrade.
# It would hurt if the node stayed in maintenance without a notice.

nodes 3
channels pager ops
soak 10s
vm 301 on pve3 ha
node pve3 runs 8.4.14
at 1m ask drain pve3 yes
at 4m ask case 1 done
at 8m node pve3 runs 9.2.11
until 16m
expect says "page to pager: the return to pve3 waits" before 8m
expect guest 301 runs on pve3
