# A guest has a recent backup on two storages.
# The storage with the newer one hangs.
# The drain's verdict does not warn of unseen backups.

nodes 4
mode approve
vm 101 on pve2
store second kind pbs server 10.99.9.2
store pbs kind pbs server 10.99.9.1
backup 101 on pbs aged 5h
backup 101 on second aged 7h
at 1m estate store pbs hangs
at 20m flaps pve2 FAN3 times 3 every 60
until 30m
expect never warned backups-unseen
