# Proxmox answers, but for an hour it does not list its storages, so no list of backups is even asked for.
# The last list stands for two missed polls. Then the guest is yellow, until the lists are read again.
# It would hurt if a list from long ago kept a guest green.

nodes 3
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m spoil PveSurvey unreachable for 3600
at 30m recovery cards
at 40m recovery cards
at 65m recovery cards
until 66m
expect says "yellow 101" within 1m of 40m
expect says "green 101" after 65m
