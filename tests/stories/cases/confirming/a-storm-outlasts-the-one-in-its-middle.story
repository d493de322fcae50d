# A room warms up, rack by rack; the rack in the middle cools down first, then the first one, and two stay warm for hours.
# The two on both sides of the one that recovered are as far apart as single faults would be.
# pitlane pages once, drains nobody while more than one node is warm, and calls each alarm false when it is over.

nodes 5
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
vm 104 on pve4
class temperature
channels oncall ops
correlate 3 within 5m cluster
at 1m alarm pve1 Inlet
at 5m alarm pve2 Inlet
at 9m alarm pve3 Inlet
at 13m alarm pve4 Inlet
at 20m clears pve2 Inlet
at 1h clears pve1 Inlet
at 3h status
at 4h clears pve3 Inlet
at 4h10m clears pve4 Inlet
until closed
expect paged 1
expect never did anything
expect journal false-alarm 4
