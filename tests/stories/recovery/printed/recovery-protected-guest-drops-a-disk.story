# A protected machine starts from a replica that lacks its scratch disk. The shell ends in the middle of its block.
# The block lifts the protection for that step. The line then shows the rest of the block, and the guest can go home.
# It would hurt if the block stopped at every paste, or an entry of the missing disk kept the guest from migrating.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
disk 101 gib 8 unreplicated
config 101 protected
replica 101 on pve3
no-backup 101
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101 ends-at --delete
at 7m recovery commands pve2
at 8m recovery paste 101
at 10m boots pve2
at 13m recovery go-home 101
until 20m
expect journal guest-recovered guest=101
expect guest 101 runs on pve2
