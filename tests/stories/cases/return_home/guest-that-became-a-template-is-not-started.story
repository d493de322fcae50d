# While its node is out, a guest is powered off from inside and converted to a template.
# It moves back, and pitlane does not try to start it.
# It would hurt if failing starts sent the template to and fro, and paged somebody.

nodes 3
soak 2m
vm 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 5m human makes 102 a template
after handed-over 10m ask done "ok"
until closed
expect guest 102 is stopped on pve2
expect never did start
