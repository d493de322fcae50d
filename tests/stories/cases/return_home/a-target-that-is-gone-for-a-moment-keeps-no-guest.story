# Everything goes back for more than half an hour, and then a node with guests is out of sight for some seconds.
# The way home: half an hour counts from when the node was lost.
# It would hurt if thirty guests were left where they are for one look.

nodes 3
ceph 2
soak 2m
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 1m ask done "new firmware"
after giving-back 1s lock 101 backup
after giving-back 1s lock 102 backup
after giving-back 39m cut pve3
after giving-back 41m uncut pve3
after giving-back 40m unlock 101
after giving-back 40m unlock 102
until closed
expect never journal stays-away
expect guests as before
