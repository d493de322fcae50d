# A container's migration unlocks it on the target and then starts it. A poll falls between the two, and finds it stopped.
# The drain waits for that migration, and neither calls an operator nor starts the container itself.
# It would hurt if an ordinary drain said that it cannot go on by itself.

nodes 3
containers restart
ct 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
at 71s unlock 101
after handed-over 1m ask done
until closed
expect never waits guest-down
expect never did start
