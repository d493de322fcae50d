# # A channel that does not answer
# The pager is away for twenty minutes: the page is tried again and again under one id, and arrives in the end.
# That it does not arrive is written down once.

nodes 3
vm 101 on pve1
class node-down
channels oncall ops
action page
at 1m spoil Notify unreachable for 1800
at 1m alarm pve2 node
until 2h
expect paged 1
expect journal channel-silent 1
