# One node is with the technician, and maintenance of another is planned, when a third one dies during its own drain.
# The recovery uses no node that is out of service, and the planned maintenance does not delay it.
# The guests that were being migrated are left to a person.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
budget nodes 3
size pve1 gib 512
vm 101 on pve1
vm 201 on pve2 disk 9
vm 202 on pve2 disk 20 gib 61
vm 203 on pve2 gib 32
vm 204 on pve2 disk 8 gib 60
vm 301 on pve3
at 10s ask drain pve1 yes
at 20s ask plan pve3 in 2d for 1h yes
at 5m ask drain pve2 yes
at 5m25s dies pve2
at 9m recovery off pve2 X
at 10m recovery approve pve2
at 14m recovery progress pve2
until 15m
expect guest 204 runs on pve3
expect journal recovery-execution kind=begun 1
