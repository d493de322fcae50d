# Two guests read their cloud-init data from a file that only their node has. One runs, one is stopped.
# The running one's card is yellow, and it may move live, with a warning.
# The stopped one stays: elsewhere it would never start.

nodes 3
recovery
vm 101 on pve1
stopped 102 on pve1 noboot
give 101 cicustom on pve1
give 102 cicustom on pve1
at 1m recovery cards
at 2m ask drain pve1 yes
until 5m
expect warned target-in-doubt
expect never migrate 102
