# A person wants the whole node while one of its disks is served.
# The request: the case becomes a drain under the policy for people, approved anew.
# It would hurt if the guests were moved without the approval, or the disk's case lost.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 2m ask drain pve2
after handed-over 4m ask approve
after handed-over-2 1m technician opens pve2
after handed-over-2 5m clears pve2 disk:sdb
after handed-over-2 6m technician closes pve2
after handed-over-2 10m ask done "disk changed, new firmware"
until closed
expect never migrate any before "ask approve"
expect migrate any
expect cases 1
