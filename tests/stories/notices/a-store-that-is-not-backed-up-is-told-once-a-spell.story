# The disk for the store's backups is full for two hours, and again in the evening.
# The telling: people hear of it once a spell, with what to do, and nothing else of pitlane stops for it.
# It would hurt if backups failed in silence for months, or if a mail came every ten minutes.

nodes 3
vm 101 on pve1
channels pager mail
at 1m store-backup fails
at 2h store-backup works
at 8h store-backup fails
until 10h
expect told about backup 2
