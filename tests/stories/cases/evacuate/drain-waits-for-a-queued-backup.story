# A backup job of three guests begins while the canary migrates.
# Each guest leaves when the job has passed it, and not only when the whole job has ended.
# It would hurt if a guest left before its turn, and got no backup.

nodes 3 gib 256
canary
vm 101 on pve2 gib 8
vm 102 on pve2 gib 16
vm 103 on pve2 gib 16
vm 104 on pve2 gib 16
at 1m ask drain pve2 yes
after draining 2s backup-job 600 of 102 103 104
until 40m
expect never migrate 103 before 20m
expect migrate 103 before 28m
expect never migrate 104 before 30m
expect journal handed-over
