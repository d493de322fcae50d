# It is Monday morning. A guest was replicated last night and backed up on Friday.
# Both jobs keep their schedules.
# Neither the verdict nor the recovery status objects.

nodes 3
mode approve
recovery rate pbs 100
vm 101 on pve2 disk 8
replicates 101 to pve3 behind 9h
job 101-0 planned 23:00
backup 101 on pbs aged 59h
job nightly planned mon..fri 21:00
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
at 7m recovery cards
until 10m
expect never warned replication-ill
expect never warned no-good-backup
expect says "green 101"
