# While a guest is restored, something else fills the memory of its target.
# The guest is not started there, and somebody is paged.
# Once the memory is free, the start can be approved again.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60 gib 40
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m node pve1 uses 110
at 20m node pve1 uses 2
at 24m recovery approve pve2
until 28m
expect never journal guest-recovered before 20m
expect paged about left-101
expect guest 101 runs on pve1
