# A rolling update is approved two days ahead, after its lists were refreshed.
# Meanwhile an urgent one runs a script, without waiting for it.
# Eight hours before its date it is planned again; nothing has changed, so nobody is asked again.

nodes 3
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 30m
when nights UTC mon-sun 22:00-04:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all publishes openssl 3.5.4-1
system all script urgent fix
at 10s round start at 2026-12-09T22:00:00Z "refresh: true" "when: nights" "nodes: [pve1]"
at 10m round approve
at 11m round show
at 1h round begin "round: urgent" "work: script" "script: urgent" "nodes: [pve2]"
at 2d round named december show
at 2d14h round named december show
until 2d15h
expect did script within 5m of 1h
expect never waits round-approval after 11m
expect round 1 is finished
