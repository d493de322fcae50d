# An operator asks for a drain that shuts down an HA guest. Only its network card shows that pitlane runs in it.
# The request is refused, with the reason.
# With its VM off, pitlane could neither finish the drain nor undo it.

nodes 3
vm 101 on pve2
vm 102 on pve2 ha
self like 102
at 1m ask drain pve2 yes shut-down 102
until 5m
expect says "pitlane itself runs in"
expect never did anything
