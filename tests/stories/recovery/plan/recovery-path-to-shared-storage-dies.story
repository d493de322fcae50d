# One node loses a shared storage that the others still use.
# The disks are whole, so the guest is moved and not restored.
# When all nodes lose it, the plan changes to a restore elsewhere.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
at 2m storage ceph-vm dies on pve2
at 5m recovery plan pve2
at 6m storage ceph-vm dies on pve1 pve3
at 8m recovery plan pve2
until 9m
expect says "use its shared disks" before 6m
expect never says "restore from pbs" before 6m
expect says "restore from pbs"
