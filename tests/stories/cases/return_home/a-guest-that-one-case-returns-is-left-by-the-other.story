# A container fails to return, and a second case shuts it down where it is. After it runs again, a retry brings it home.
# The second case has never moved it, and leaves it there.
# It would hurt if the container were restarted once more, only to end up on the wrong node.

nodes 4 gib 64
soak 1m
budget drains 9
ct 301 on pve3 gib 8
node pve1 uses 60
node pve2 uses 60
at 10s ask drain pve3 yes
at 3m spoil-move 301 problems
at 4m ask case 1 done
at 12m ask drain pve4 yes shut-down 301
at 16m ask case 2 done
at 965s human starts 301
at 980s ask case 1 retry
until 25m
expect says "it was moved to pve3 and runs there"
expect guest 301 runs on pve3
expect nothing held
