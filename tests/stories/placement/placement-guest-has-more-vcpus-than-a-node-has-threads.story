# The emptiest node has 8 threads, and a guest has 2 sockets of 8 cores, of which 4 are plugged in.
# Its card and the plan name the larger node. A stopped guest that no other node could start stays.
# The drain and the return end without a failed move.

nodes 3
soak 1m
recovery
node pve1 threads 64
node pve2 threads 32
node pve3 threads 8
vm 101 on pve1
stopped 102 on pve1 noboot
vm 201 on pve2 gib 32
give 101 sockets 2 cores 8 vcpus 4
give 102 sockets 2 cores 24
at 1m recovery cards
at 2m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect migrate 101 to pve2
expect never journal move-failed
