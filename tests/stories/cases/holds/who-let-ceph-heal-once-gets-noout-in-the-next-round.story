# A person lets Ceph heal around a node that takes long. It comes back, and fails again on the way home.
# "heal", which was said of OSDs that were down: they were up since, so the next round holds noout again.
# It would hurt if the second repair of half an hour made Ceph copy a whole host.

nodes 4
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m ask heal
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 2s alarm pve2 FAN3
after handed-over-2 3m page pve2
after handed-over-2 5m technician opens pve2
after handed-over-2 25m clears pve2 FAN3
after handed-over-2 26m technician closes pve2
after handed-over-2 28m ask done "another fan"
until closed
expect did noout_on after journal return-stopped before did reopen_work_order
