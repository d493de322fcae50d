# The token may not list backups: Proxmox leaves them out of its lists and says nothing.
# Recoverability: it says "not observable" with the missing privilege, a warning, and never that there is no backup.
# It would hurt if an empty list were read as "none", or as "all is well".

# Tests the check recoverability.
nodes 4
ceph 2
mode approve
lacks VM.Backup
vm 101 on pve2
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
until 10m
expect warned backups-unseen
expect never warned no-good-backup
