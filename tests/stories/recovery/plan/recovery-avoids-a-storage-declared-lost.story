# A storage of the freest node is declared lost, and then another node dies.
# Its guest is restored elsewhere.
# It would hurt if the guest were restored to the storage that was given up.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2 disk 8
vm 102 on pve1 disk 8
at 1m recovery begin pve1 local-lvm
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
until 10m
expect guest 101 runs on pve4
