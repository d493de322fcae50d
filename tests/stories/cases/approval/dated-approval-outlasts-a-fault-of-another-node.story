# Work on pve2 is approved for tomorrow. Today a fan of pve4 raises an alert, which ends again.
# An approval that stands, with a note, and work that begins on its date.
# It would hurt if every passing alert cancelled work that was approved and announced.

nodes 4
begins 2027-01-12T09:00:00Z
channels oncall ops
quiet-turns 30m
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 1d for 2h
at 2m ask approve
at 10m alarm pve4 FAN1
at 15m clears pve4 FAN1
until 1d30m
expect journal warning-deferred
expect never journal approval-void
expect never waits approval after 3m
expect never journal drain-begins before 1d
expect journal drain-begins case=1
