# The guests lie on DRBD, which the helper is too old to read and which needs four minutes to catch up after each reboot.
# The operator's check is repeated until it passes; only then does the next node leave, or the round finish.
# Otherwise the second reboot would take the only current copy away.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
shared linstor kind drbd
drbd helper-too-old
lies 101 on linstor
system all checks fail after boot for 4m
at 10s round start "nodes: [pve1, pve2]" "check: storage"
at 30s round show
at 1m round approve
at 6m round show
until closed
expect never journal drain-begins case=2 within 4m of did reboot
expect round 1 is finished
