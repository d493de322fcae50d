# An HA guest is shut down on request, and seconds later the mode becomes observe, so the drain stands still.
# The overview names the guest as off.
# It would hurt if the overview were calm and said nothing of a guest that is down.

nodes 3
vm 201 on pve2 ha
at 60s ask drain pve2 yes shut-down 201
at 63s mode observe
at 4m concerns
until 5m
expect says "Off until pve2 is back: guest 201"
