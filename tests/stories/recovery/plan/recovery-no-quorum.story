# Two nodes of three are dead.
# The plan is shown from the wills, with its commands as comments.
# Nothing can be begun.

nodes 3
channels pager ops
recovery
vm 101 on pve2
at 2m dies pve2
at 2m dies pve3
at 8m recovery commands pve2
at 9m recovery begin pve2
at 9m recovery off pve2 X
until 10m
expect request 1 refused
expect never did anything
