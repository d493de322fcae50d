# An operator cancels the work on a node that is handed over, and says at once that nobody works on it.
# The node returns, and nobody is paged.
# It would hurt if a colleague were woken, and asked for the command that has just been run.

nodes 3
channels pager ops
soak 10s
vm 201 on pve2
at 1m ask drain pve2 yes
after handed-over 1m ask abort "no part"
after handed-over 65s ask hands-off
until closed
expect journal cancelled
expect never paged
