# Ten guests of a customer lie on one controller. Nine have a replica, and one has only its backup.
# The controller dies and the node lives. An operator approves the plan six minutes later, and pastes nothing.
# All ten guests run again within the promised 30 minutes, in the order and at the times of the forecast.

nodes 4
channels pager ops
begins 2026-08-10T07:00:00Z
recovery promised acme 30m
restore-script
soak 10m
quiet-turns 2m
vm 201 on pve2 disk 40
vm 202 on pve2 disk 40
vm 203 on pve2 disk 40
vm 204 on pve2 disk 40
vm 205 on pve2 disk 40
vm 206 on pve2 disk 40
vm 207 on pve2 disk 40
vm 208 on pve2 disk 40
vm 209 on pve2 disk 40
vm 210 on pve2 disk 40
replicates 201 to pve4 behind 100d off
replicates 202 to pve4 behind 100d off
replicates 203 to pve4 behind 100d off
replicates 204 to pve4 behind 100d off
replicates 205 to pve4 behind 100d off
replicates 206 to pve4 behind 100d off
replicates 207 to pve4 behind 100d off
replicates 208 to pve4 behind 100d off
replicates 209 to pve4 behind 100d off
replicates 210 to pve4 behind 100d off
start-order 203 1
store local kind dir own
backup 209 on local aged 6h unverified
customer acme owns 201 owns 202 owns 203 owns 204 owns 205 owns 206 owns 207 owns 208 owns 209 owns 210
restore rate pbs 86
at 2h recovery tried 201 8m
at 3h replica 201 on pve4
at 3h replica 202 on pve4
at 3h replica 203 on pve4
at 3h replica 204 on pve4
at 3h replica 205 on pve4
at 3h replica 206 on pve4
at 3h replica 207 on pve4
at 3h replica 208 on pve4
at 3h replica 209 on pve4
at 3h nightly 209
at 4h recovery cards
at 4h10m storage local-lvm dies on pve2
at 4h16m recovery approve pve2
at 4h20m recovery progress pve2
# pitlane dates the failure five minutes back, and the promise counts from then.
at 4h35m recovery all-run pve2
at 4h36m recovery report
until 4h37m
expect journal guest-recovered 10 within 30m of "local-lvm dies"
