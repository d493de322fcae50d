# Two nodes reboot while pitlane does not run, and a guest of pve2 does not start at boot.
# The guest of pve3 starts, and its owner stops it later.
# pitlane pages about pve2 only.

nodes 3
recovery rate pbs 200
channels pager ops
vm 101 on pve2 gib 2 noboot
vm 102 on pve3 gib 2
at 2m pitlane dies for 240
at 150s dies pve2
at 150s dies pve3
at 3m boots pve2
at 3m boots pve3
at 9m human stops 102
until 15m
expect journal outage-seen node=pve2 before 10m
expect never journal outage-seen node=pve3
