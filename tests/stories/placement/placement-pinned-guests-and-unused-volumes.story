# Two VMs are pinned to CPUs and to a NUMA node, and a container has an unused volume; each works on only one other node.
# Each goes to its node at the first attempt.
# Otherwise each migration would fail after a YES.

nodes 3
soak 1m
node pve1 threads 64
node pve1 sockets 2
node pve3 threads 64
node pve2 sockets 2
shared-storage vault on pve1 pve2
vm 101 on pve1
vm 102 on pve1
ct 103 on pve1
vm 301 on pve3 gib 60
give 101 setting affinity 32-39
give 102 setting numa0 cpus=0-1,hostnodes=1,policy=bind
give 103 setting unused0 vault:vm-103-disk-1
at 2m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect migrate 101 to pve3
expect migrate 102 to pve2
expect migrate 103 to pve2
expect migrate any from pve1 3
expect never warned target-in-doubt
expect guests as before
