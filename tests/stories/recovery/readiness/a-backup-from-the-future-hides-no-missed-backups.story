# A guest's last real backup is 33 days old.
# Another one is dated 30 days ahead.
# The verdict warns that the backup is old.

nodes 3
vm 101 on pve1
backup 101 on pbs aged 33d
backup 101 on pbs ahead 30d
at 10s check pve1
until 1m
expect warned no-good-backup lack=old
