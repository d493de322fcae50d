# A disk of the boot mirror fails and ZFS faults it. A person has the node drained; after the swap the pool resilvers for longer than the health checks are patient.
# Disk and pool share one case, and the health checks wait for the resilver.
# It would hurt if the node returned with a degraded pool, or the technician were called back for a resilver.

nodes 3
ceph 2
monitor proxmox
short-waits
soak 1m
vm 101 on pve2 ha
at 0s hardware pve2 disk BOOT2 arrives as /dev/sdx
at 0s hardware pve2 mirror rpool sda sdx
at 2m hardware pve2 disk sdx fails
at 2m hardware pve2 zfs faults sdx
at 7m status
at 8m ask drain pve2 yes
after handed-over 1m work-order
after handed-over 2m technician opens pve2
after handed-over 3m hardware pve2 disk BOOT2 vanishes
after handed-over 3m hardware pve2 disk BOOT3 arrives as /dev/sdx
after handed-over 4m technician closes pve2
after handed-over 5m30s hardware pve2 zfs replaces BOOT2 by BOOT3 in 480
after handed-over 7m ask done "replaced the boot disk"
after proving 5m status
until closed
expect cases 1
expect never did reopen_work_order
expect never journal proved within 8m of "zfs replaces"
