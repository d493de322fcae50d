# A colleague has silenced the node, so no alarm is delivered. Alertmanager lists it as suppressed.
# A suppressed alert opens a case and is believed like any other.
# It would hurt if a silence for a pager blinded pitlane.

nodes 3
alertmanagers 2
containers restart
vm 101 on pve2
at 1m alarm pve2 FAN3 silenced
after handed-over 20m ask done "changed FAN3"
after handed-over 19m clears pve2 FAN3
until closed
expect journal handed-over
