# A guest lies on LINSTOR, whose copies need ten minutes to catch up after each reboot. The update has no check.
# pitlane updates all nodes without a warning, and lets the node with the other copy wait by itself until the first has caught up.
# Otherwise its reboot would take the only current copy away.

nodes 3
channels oncall ops
rounds
recovery rate pbs 100
shared linstor kind drbd
vm 101 on pve1
lies 101 on linstor
drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3
drbd resyncs for 600
system all offers kernel 7.0.14-2-pve
at 2s check pve1
at 5s round plan
at 10s round start
at 1m round approve
until closed
expect shown yes
expect never warned anything
expect never migrate any from pve1 within 10m of did reboot
expect waits drbd-catching-up
expect never paged
expect did reboot 3
expect round 1 is finished
