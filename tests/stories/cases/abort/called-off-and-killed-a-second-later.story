# A drain with a guest of each kind under way is called off, and pitlane dies one second later for five minutes.
# The abort: it was stored, so the next start goes on with the way home, of whoever has arrived meanwhile.
# It would hurt if a guest that was on its way at that second were forgotten.

nodes 4
ceph 2
soak 2m
containers restart
vm 101 on pve2 ha
vm 102 on pve2 gib 8
ct 103 on pve2
vm 104 on pve2 disk 20
stopped 105 on pve2
vm 107 on pve3 ha
vm 108 on pve1 gib 16
at 50s ask drain pve2 yes
at 56s flaps pve2 FAN3 times 3 every 60
immovable shut-down
after draining 25s ask abort "no"
after draining 26s pitlane dies for 300
until closed
expect journal closed ending=aborted
expect guests as before
