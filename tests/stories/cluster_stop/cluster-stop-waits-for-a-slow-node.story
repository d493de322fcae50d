# The shutdown of pve2 takes twice as long as usual.
# Its API answers for 40 seconds, and it is off ten seconds later.
# The cluster counts as stopped only after that.

nodes 3
cluster-stop allowed
slow-shutdown pve2 25
vm 101 on pve1
at 10s ask cluster stop power-off
until cluster-stopped
expect node pve2 is off
