# The configuration asks for a good backup of every guest, and one guest has none; later somebody makes one.
# `require_backup`: the verdict is no and names the guest; once the backup is listed the drain goes on by itself.
# It would hurt if the node were drained all the same, or if the case stayed stuck after the backup was made.

# Tests the check recoverability.
nodes 4
ceph 2
require-backup
vm 101 on pve2
vm 102 on pve2
no-backup 102
at 1m flaps pve2 FAN3 times 3 every 60
at 20m estate backup 102 on pbs aged 1m
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits no-good-backup
expect never journal drain-begins before "backup 102"
expect journal drain-begins
