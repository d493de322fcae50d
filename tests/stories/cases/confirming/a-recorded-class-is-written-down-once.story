# # A recorded class is written down once
# The policy says record: one line in the journal for each spell, no case, no notice to anybody.
# It comes back after it was quiet for long, and that is a second line.

nodes 3
vm 101 on pve1
class bmc
channels oncall ops
action record
at 1m alarm pve2 BMC
at 1h clears pve2 BMC
at 3h alarm pve2 BMC
until 5h
expect journal recorded 2
expect cases 0
