# The first VM that returns panics as it arrives. QEMU has stamped its heartbeat once, without the guest.
# The others wait for it, and stay away after the page until an operator decides. pitlane does nothing to the VM.
# It would hurt if one guest after the other panicked on the repaired node, and the case closed as fine.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 gib 2 heartbeat
vm 102 on pve2 heartbeat
vm 103 on pve2 heartbeat
at 0s guest 101 after move 2 by 0s panics
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 9m concerns
at 10m ask retry
until closed
expect paged about after-move-101 within 150s of journal home guest=101
expect case 1 is closed
expect never migrate 102 to pve2 before 10m
expect never did start
expect did migrate 6
expect guests as before
