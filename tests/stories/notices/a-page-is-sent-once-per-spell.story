# # A page is sent once for each spell
# A fault that is paged fires, rests for a minute and fires again: one spell, one page, and no case.
# Two hours later it comes back, and that is another page.

nodes 3
vm 101 on pve1
class node-down
channels oncall ops
action page
at 1m alarm pve2 node
at 30m clears pve2 node
at 31m alarm pve2 node
at 1h clears pve2 node
at 3h alarm pve2 node
until 4h
expect paged 2
expect cases 0
