# The newest backup lies on the dead node's own storage.
# The older one elsewhere is taken.
# The plan tells its age, and why the newer one is passed over.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
store local kind dir own
backup 101 on local aged 2h unverified
backup 101 on pbs aged 30h
at 2m dies pve2
at 5m recovery off pve2 X
at 20m recovery plan pve2
until 21m
expect says "restore from pbs"
expect says "that storage is on pve2 itself"
