# Two nodes lose a disk each at the same time, and two nodes may be out at once.
# Ceph: may these two disks be taken out together? What another technician may take out at any moment counts as taken.
# It would hurt if two technicians pulled two copies of the same data, each told that it may be.

nodes 5
ceph 2
soak 2m
budget nodes 2
helper allows 2
budget drains 9
vm 101 on pve2
vm 102 on pve3
at 1m alarm pve2 disk:sdb
at 1m alarm pve3 disk:sdb
after case-1:handed-over 30s osd 2 fails
after case-1:handed-over 2m status
after case-1:handed-over 2m pull-page pve2
after case-1:handed-over 3m technician pulls 2 of pve2
after case-1:handed-over 20m technician inserts 2 on pve2
after case-1:handed-over 21m clears pve2 disk:sdb
after case-1:handed-over 22m ask case 1 done
until 4h
expect waits disks-needed case=2
expect never journal service-begins case=2 before journal closed case=1
expect journal service-begins case=2
