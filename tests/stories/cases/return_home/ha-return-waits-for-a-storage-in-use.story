# An HA container that serves a storage was moved while no guest used it.
# During the work a guest is started on that storage.
# Maintenance is kept until that guest is stopped, because HA would restart the container.

nodes 3
soak 1m
channels pager ops
shared files kind nfs server ct100 by guest 100
ct 100 on pve1 ha
stopped 102 on pve2
lies 102 on files
at 10s ask drain pve1 yes
after handed-over 1m human starts 102
after handed-over 3m ask done
at 15m human stops 102
until 22m
expect never migrate 100 to pve1 before 15m
expect paged about return-waits
expect guest 100 runs on pve1
expect nothing held
