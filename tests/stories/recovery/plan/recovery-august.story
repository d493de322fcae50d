# Ten guests of a customer lie on one controller; replication has been off for months, and one backup lies beside them.
# pitlane reports risks on its first day. People measure a restore and switch replication on, for all guests but one.
# Two days later the controller dies: from the page to the report, with the vendor's clock.

nodes 4
channels pager ops
begins 2026-08-10T07:00:00Z
recovery promised acme 30m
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
at 1m recovery notice
at 2h recovery tried 201 8m
at 2h5m recovery cards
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
at 2d2h10m storage local-lvm dies on pve2
at 2d2h16m recovery begin pve2
at 2d2h17m recovery plan pve2
at 2d2h17m customers acme reads
at 2d2h18m recovery paste 203
at 2d2h19m recovery paste 201
at 2d2h20m recovery paste 202
at 2d2h21m recovery paste 204
at 2d2h22m recovery paste 205
at 2d2h23m recovery paste 206
at 2d2h24m recovery paste 207
at 2d2h25m recovery paste 208
at 2d2h26m recovery paste 209
at 2d2h27m recovery paste 210 takes 8m
at 2d2h40m recovery vendor SR-4711 "a controller on site" 4h "the duty manager" 2h
at 2d2h41m approver looks
at 2d8h recovery vendor delivered
at 2d8h5m technician opens pve2
at 2d8h30m storage local-lvm works on pve2
at 2d8h31m technician closes pve2
at 2d8h40m ask done "changed the controller"
at 2d9h recovery home pve2
at 2d9h1m recovery posts
at 2d9h2m recovery report
until closed
expect guest 201 runs on pve4
expect guest 202 runs on pve4
expect guest 203 runs on pve4
expect guest 204 runs on pve4
expect guest 205 runs on pve4
expect guest 206 runs on pve4
expect guest 207 runs on pve4
expect guest 208 runs on pve4
expect guest 209 runs on pve4
expect guest 210 runs on pve1
expect told about red-cards before 1m
expect journal guest-recovered 10 within 30m of "local-lvm dies"
