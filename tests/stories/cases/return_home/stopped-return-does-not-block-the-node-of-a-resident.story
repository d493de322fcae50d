# A guest of pve1 has made room for the drain of pve2. It is on its way back when a fault stops the return.
# While the case of pve2 waits for an approval, the guest's arrival is recorded, and pve1 can be drained.
# It would hurt if pve1 never counted as empty, because both cases would then wait for each other.

nodes 3 gib 16
mode approve
short-waits
soak 2m
vm 101 on pve2 gib 8
vm 110 on pve1 gib 4
vm 111 on pve1 gib 4
vm 120 on pve3 gib 8
at 1m alarm pve2 FAN3
after preparing 1m ask approve
after handed-over 1m clears pve2 FAN3
after handed-over 2m ask done
after giving-back 18s alarm pve2 FAN3
at 20m ask drain pve1 yes shut-down 110 111
until 30m
expect journal home guest=110 after journal return-stopped
expect case 1 is preparing
expect case 2 is handed-over
