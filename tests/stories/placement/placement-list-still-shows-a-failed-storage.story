# A storage fails on a target, and later on the repaired node; each time the cluster's list calls it available for five more minutes.
# pitlane asks the nodes themselves, so the container is not sent to that target.
# Nor is the repaired node proved before its storage works.

nodes 3
soak 1m
containers restart
ct 101 on pve1
vm 301 on pve3 gib 24
at 50s storage ceph-vm fails on pve2
at 1m ask drain pve1 yes
after handed-over 50s storage ceph-vm fails on pve1
after handed-over 1m ask done
after handed-over 4m storage ceph-vm works on pve1
until closed
expect never migrate 101 to pve2
expect never journal proved before "ceph-vm works"
expect journal proved
