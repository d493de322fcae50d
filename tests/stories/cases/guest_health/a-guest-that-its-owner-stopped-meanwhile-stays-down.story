# While the node is away the owner of a guest stops it, on the node where it runs meanwhile.
# The way home: it was seen running there, nothing of ours stopped it, so it goes home stopped, and that is told.
# It would hurt if a guest that its owner stopped were started again, and the story said that it was left so by mistake.

nodes 3
soak 2m
vm 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 5m human stops 102
after handed-over 10m technician opens pve2
after handed-over 20m technician closes pve2
after handed-over 25m ask done "ok"
until closed
expect guest 102 is stopped on pve2
expect never did start
