# A fan fails in mode act, on a node whose guest has a setting that pitlane does not know.
# The node is drained without an approval.
# The operators are told once that the guest may not work on its target.

nodes 3
channels oncall ops
monitor webhook
short-waits
mode act
vm 101 on pve2
give 101 setting accelerator0 1
at 1m reports pve2 fan "Fan 3" bad
until 15m
expect told about unchecked-needs 1
expect journal handed-over
