# The other copy of a DRBD volume is disconnected while the drained node installs its packages.
# pitlane holds the reboot back until that copy is connected and up to date.
# Otherwise the guest would lose its disk with the reboot.

nodes 3
channels oncall ops
rounds
shared linstor kind drbd
vm 101 on pve1
lies 101 on linstor
drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3
drbd resyncs for 120
system all offers kernel 7.0.14-2-pve
at 10s round start "nodes: [pve1]"
at 1m round approve
at 2m drbd disconnects pve2
at 6m drbd connects pve2
until closed
expect did upgrade before "drbd disconnects pve2"
expect never did reboot before 8m
expect did reboot 1
expect round 1 is finished
