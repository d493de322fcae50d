# A guest is renamed while its node is out.
# The return; another name does not mean that the ID was given to another guest.
# It would hurt if the guest were reported as deleted and left where it is.

nodes 3
soak 2m
vm 101 on pve2
at 10s ask drain pve2 yes
after handed-over 5m renamed 101 shop
after handed-over 10m ask done "ok"
until closed
expect guest 101 runs on pve2
expect never journal guest-gone
