# Our own clock jumps a day ahead in the middle of a migration, and is set right while the part is being proved.
# Every span that is counted: nothing is cancelled for being a day late, and no soak is over before it was watched.
# It would hurt if all migrations were cancelled at once, or a repair were believed after ten minutes.

nodes 3 gib 256
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 gib 64
vm 102 on pve2 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s our-clock 86400
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 10m our-clock 0
until closed
expect never did cancel_task
expect never journal proved within 29m of "ask done"
expect journal closed ending=returned
