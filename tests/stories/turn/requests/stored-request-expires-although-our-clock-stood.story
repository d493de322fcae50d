# pitlane's machine is off for two days, and resumes at the time at which it stopped.
# Requests: their age is taken from the members' clocks, too.
# It would hurt if a machine without a battery made an old request look new.

nodes 3
vm 101 on pve2
at 10m ask drain pve2 yes
at 10m pitlane dies for 172800
at 1d our-clock -172790
at 2d1h our-clock 0
until 2d2h
expect request 1 refused
expect never did anything
