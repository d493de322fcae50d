# A kernel is published after the plan was approved.
# The second planning pass finds it eight hours before the date, and asks then.
# Nobody answers, so the date is missed, reported, and not made up in the next window.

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
at 10s round begin at 2026-12-08T22:00:00Z "refresh: true" "when: nights"
at 5h system all publishes kernel 7.0.14-2-pve
at 1d6h round show
at 2d14h round show
until 2d15h
expect waits round-approval within 5m of 29h
expect round 1 is missed
expect never did upgrade
