# A policy that only calls a person: three inlets of one room become too warm within two minutes; hours later a single one.
# A room is one thing to look at, and whoever is called three times for it stops reading.
# pitlane calls once for the room, and once for the node that is warm alone.

nodes 5
vm 101 on pve1
class temperature
action page
channels oncall ops
correlate 3 within 5m cluster
at 1m alarm pve1 Inlet
at 2m alarm pve2 Inlet
at 3m alarm pve3 Inlet
at 1h clears pve1 Inlet
at 1h clears pve2 Inlet
at 1h clears pve3 Inlet
at 3h alarm pve4 Inlet
at 4h clears pve4 Inlet
until 5h
expect paged 1 before 3h
expect paged 2
