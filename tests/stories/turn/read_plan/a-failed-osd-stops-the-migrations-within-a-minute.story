# An OSD of another host fails while guests migrate, and Ceph is read only once a minute.
# Migrations still begin until the next reading, and none after it.
# It would hurt if a long drain went on through a second failure.

nodes 4 gib 512
ceph 2
channels oncall ops
vm 101 on pve2 gib 16
vm 102 on pve2 gib 16
vm 103 on pve2 gib 16
vm 104 on pve2 gib 16
vm 105 on pve2 gib 16
vm 106 on pve2 gib 16
vm 107 on pve2 gib 16
vm 108 on pve2 gib 16
vm 109 on pve2 gib 16
vm 110 on pve2 gib 16
vm 111 on pve2 gib 16
vm 112 on pve2 gib 16
vm 113 on pve2 gib 16
vm 114 on pve2 gib 16
vm 115 on pve2 gib 16
at 10s ask drain pve2 yes
after draining 5s osd 0 fails
until 5m
expect did migrate after "osd 0 fails"
expect waits second-failure within 70s of "osd 0 fails"
expect paged within 70s of "osd 0 fails"
expect never did migrate after waits second-failure
expect case 1 is draining
