# The kill switch is pulled in the middle of a drain, first by a person, later by a file.
# The switch: nothing new is begun while it is pulled, what runs finishes, and release goes on from there.
# It would hurt if "stop" meant "after the next guest".

nodes 3
ceph 2
vm 101 on pve2 gib 4
vm 102 on pve2 gib 24
vm 103 on pve2 gib 24
vm 104 on pve2 gib 24
vm 105 on pve2 gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after draining 25s ask pause "the shop sells tickets until noon"
after draining 10m ask resume
after draining 10m15s kill-file appears
after draining 20m kill-file goes
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did anything after "ask pause" before "ask resume"
expect never did anything after "kill-file appears" before "kill-file goes"
expect journal closed ending=returned
expect never journal handed-over before "kill-file goes"
