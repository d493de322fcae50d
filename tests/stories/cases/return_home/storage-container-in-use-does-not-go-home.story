# A container that serves a storage was moved while no guest used it.
# During the work a guest is started on that storage.
# The container stays where it is, because the way home would restart it.

nodes 3
soak 1m
shared files kind nfs server ct100 by guest 100
ct 100 on pve1
stopped 102 on pve2
lies 102 on files
at 10s ask drain pve1 yes
after handed-over 1m human starts 102
after handed-over 3m ask done
until 20m
expect never migrate 100 to pve1
expect guest 100 runs on pve2
