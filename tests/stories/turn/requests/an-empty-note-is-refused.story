# Somebody presses "Add" without having written anything.
# The request: a note has words.
# It would hurt if the story had lines that say nothing.

nodes 3
vm 101 on pve2
at 1m alarm pve2 FAN3
at 2m ask note "  "
at 3m ask note "the spare is on its way"
until 5m
expect request 1 refused
expect request 2 accepted
