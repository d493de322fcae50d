# The answer to a migration request is lost on the way; the migration has begun all the same.
# The look: the task is found, and nothing is asked twice.
# It would hurt if the guest were migrated a second time, or counted as failed.

nodes 3
ceph 2
vm 101 on pve2 gib 16
vm 102 on pve2
at 30s spoil PveMigrate answer-lost times 1
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did migrate 2 before journal handed-over
expect never journal move-failed
