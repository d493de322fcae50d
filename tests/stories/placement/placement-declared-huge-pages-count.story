# Every node reserves most of its memory as huge pages, which Proxmox reports as used; a VM fills the pool of pve2.
# The VM with huge pages is green, goes to pve3 and returns.
# Otherwise it would be refused for lack of memory, or sent to a full pool.

nodes 3
soak 1m
recovery
node pve1 hugepages 96
node pve2 hugepages 96
node pve3 hugepages 96
declared-hugepages 96 on pve1 pve2 pve3
vm 101 on pve1 gib 32
vm 201 on pve2 gib 80
vm 301 on pve3 gib 20
give 101 setting hugepages 1024
give 201 setting hugepages 1024
at 1m recovery cards
at 2m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect says "green 101"
expect migrate 101 to pve3
expect never migrate 101 to pve2
expect never warned target-in-doubt
expect guests as before
