# A disk without an OSD fails.
# The case: it says so, holds nothing and waits for a person.
# It would hurt if the node were drained silently, or noout held for nothing.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sda
at 20m status
at 30m ask abort "mirror changed by hand"
until closed
expect waits no-osd-on
expect never did anything
