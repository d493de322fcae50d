# Backups are required for a drain, the token may not list them, and the helper does.
# Recoverability: it finds each guest's backup, and neither warns nor blocks.
# It would hurt if require_backup worked only with a token that can delete backups.

nodes 4
ceph 2
mode approve
require-backup
lacks VM.Backup
lacks Datastore.AllocateSpace
helper-lists-backups
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
until 10m
expect never warned backups-unseen
expect case 1 waits approval
