# # Mode observe sends nothing
# A fault that would page: the journal says once what would be sent, and nobody is called.
# No case is opened, because the policy pages for this class.

nodes 3
vm 101 on pve1
mode observe
class node-down
channels oncall ops
action page
at 1m alarm pve2 node
until 1h
expect never paged
expect journal would-notify 1
