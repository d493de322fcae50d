# A file names a node and a calendar that do not exist, and pitlane's own node.
# All of it is told at once. So are requests for a round that does not run, or runs already.
# Nothing is touched.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
self node pve3
at 10s round begin "order: [pve9]" "when: weekends"
at 20s round pause
at 30s round start "except: [pve3]"
at 1m round start "except: [pve3]"
at 2m round skip pve3
at 3m round resume
at 4m round stop
until closed
expect journal refused 5
expect never did anything
