# Three power supplies of one feed fail: nobody is drained. Two come back with the feed, the third one stays dead.
# A storm that is over holds nobody: what still fires alone is a fault of its own.
# pitlane drains the third node, and calls only the other two alarms false.

nodes 4
action drain for psu
vm 101 on pve1
vm 103 on pve3
class psu
channels oncall ops
budget domain feed-a pve1 pve2 pve3
correlate 2 within 10m domain
at 1m alarm pve1 PS1
at 1m alarm pve2 PS1
at 2m alarm pve3 PS1
at 30m clears pve1 PS1
at 30m clears pve2 PS1
after handed-over 5m technician opens pve3
after handed-over 6m clears pve3 PS1
after handed-over 8m technician closes pve3
after handed-over 10m ask done "its own power supply was dead"
until closed
expect journal drain-begins node=pve3
expect journal drain-begins 1
expect journal false-alarm 2
