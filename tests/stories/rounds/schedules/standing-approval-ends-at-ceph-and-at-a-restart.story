# The standing approval covers packages and kernels, and no downtime. The first plan has a container restart, so a person is asked.
# After their approval another package is published, which the standing approval covers.
# The next week brings Ceph packages, which it does not cover.

nodes 3
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 3h
when nights UTC mon-sun 22:00-04:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
ct 202 on pve2
schedule "every: Tuesday" "plan_ahead: 1d" "nodes: [pve2]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
system all publishes openssl 3.5.4-1
at 15h10m round show
at 15h20m round approve
at 16h system all publishes curl 8.14.1-3
at 1d14h round show
at 3d system all publishes librados2 19.2.3-pve1
at 7d16h30m round show
until 7d17h
expect journal round-noted is=approved-by-schedule 1
expect waits round-approval after "librados2"
expect did upgrade 1
