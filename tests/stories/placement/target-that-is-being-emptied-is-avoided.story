# Three empty nodes run stopall, migrateall and suspendall.
# The guest goes to the fuller node that does not.
# It would hurt if it went down with its target.

nodes 5
soak 2m
vm 101 on pve1
vm 301 on pve3 gib 16
at 50s bulk-task stopall on pve2 secs 300
at 50s bulk-task migrateall on pve4 secs 300
at 50s bulk-task suspendall on pve5 secs 300
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect migrate 101 to pve3 1
expect did migrate 2
