# A person has three guests shut down instead of moved: one with a device, one with a device and HA, and one that could move.
# HA's guest goes down before maintenance begins, and is started after it has ended.
# It would hurt if HA tried to move it, or kept it stopped for ever.

nodes 3
ceph 2
soak 10s
vm 101 on pve2 ha device hostpci0
vm 102 on pve2 device hostpci0 noboot
vm 103 on pve2 noboot
vm 104 on pve2 ha
at 1m ask drain pve2 shut-down 101 102 103
at 2m ask approve
after handed-over 1m technician opens pve2
after handed-over 5m technician closes pve2
after handed-over 8m ask done
until closed
expect did shutdown on=101 before did maintenance_on
expect did start on=101 after did maintenance_off
expect never migrate 101
expect never migrate 103
expect guests as before
