# A guest with a passed-through card cannot move; policy and a person allow to shut it down.
# The debt: shut down cleanly before, started again after, as it was.
# It would hurt if it were forgotten, stopped.

nodes 3
ceph 2
mode approve
vm 101 on pve2 ha
vm 102 on pve2 device hostpci0 noboot
vm 103 on pve2
immovable shut-down
at 1m ask drain pve2
at 3m ask approve
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "firmware is new"
until closed
expect did shutdown on=102 1
expect did start on=102 1
