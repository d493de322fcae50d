# A disk dies, and comes back under another serial number and without SMART data.
# pitlane reports the disk as missing and opens a case.
# Otherwise the dead disk would count as its own replacement.

nodes 3
ceph 2
monitor proxmox
vm 101 on pve2 ha
at 5m hardware pve2 disk sdb vanishes
at 5m hardware pve2 disk BAD_CTX arrives as /dev/sdb
at 5m hardware pve2 disk BAD_CTX hangs
until 60m
expect cases 1
