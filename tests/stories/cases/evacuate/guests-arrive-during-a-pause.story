# pitlane is paused for five minutes while a container and a machine move away, and again while they come home.
# The journal and the report: each arrival is noted when it happens, and nothing new begins.
# It would hurt if the report told a customer of ten minutes without service that never were.

nodes 3
soak 5m
containers restart
ct 201 on pve2
vm 101 on pve2 gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after draining 3s ask pause "network work"
after draining 5m ask resume
after handed-over 1m sensor pve2 FAN3 good
after handed-over 2m ask done "new fan"
after giving-back 5s ask pause "network work"
after giving-back 5m ask resume
after closed 1m report 1
until 25m
expect journal arrived 2 before "ask resume"
expect never did anything after "ask pause" before "ask resume"
expect journal pause-ended 2
