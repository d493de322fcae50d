# Guests change nodes between two readings of one look, on the way out and on the way home.
# The journal and the status in that turn.
# It would hurt if every drain advised checking the token.

nodes 3
soak 1m
vm 101 on pve2 gib 16
at 0s ask drain pve2 yes
after draining 0s spoil PveGuest moved for 15
after draining 12s status
after handed-over 1m ask done
after giving-back 5s spoil PveGuest moved for 15
until closed
expect waits guest-moving
expect never waits cannot-see before journal handed-over
