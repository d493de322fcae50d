# A fan fails three times within minutes and is quiet when a person approves the plan. Each failure was listed.
# Of a part that comes and goes it is enough that it was listed within the policy's window.
# It would hurt if an intermittent fan could never be confirmed, being well whenever somebody looks.

nodes 3
alertmanagers 2
mode approve
vm 101 on pve2
at 1m alarm pve2 FAN3
at 130s clears pve2 FAN3
at 3m alarm pve2 FAN3
at 250s clears pve2 FAN3
at 5m alarm pve2 FAN3
at 6m clears pve2 FAN3
at 20m ask approve
after handed-over 20m ask done "changed FAN3"
until closed
expect journal drain-begins within 1m of "ask approve"
