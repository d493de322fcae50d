# The configuration names the server of `share` as that of `SHARE`, and also a storage that does not exist.
# The first declaration counts, so the container is not restarted.
# The verdict warns only of the second.

nodes 3
containers restart
shared share kind cifs server 10.50.0.10 by guest 110
served SHARE by guest 110
served shaer by guest 110
ct 110 on pve1
vm 103 on pve3
lies 103 on share
at 10s check pve2
at 1m flaps pve1 FAN3 times 3 every 60
until 5m
expect case 1 waits guest-serves-storage
expect warned served-storage-missing storage=shaer
expect warned served-storage-missing 1 before 30s
expect never did anything
