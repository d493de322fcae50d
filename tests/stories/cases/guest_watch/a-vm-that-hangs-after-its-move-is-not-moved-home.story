# QEMU stops a VM four seconds after its arrival. The work is reported as done while it still hangs.
# It pages and stays where it is until a person has stopped it. The other VM returns.
# It would hurt if the hung VM were moved home, and the repaired node got the blame.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 4s guest 101 hangs
after handed-over 3m ask done
at 15m human stops 101
until closed
expect paged about down-101 within 45s of "101 hangs"
expect paged 1
expect never migrate 101 to pve2 before 15m
expect migrate 102 to pve2 before 6m
expect guest 101 is stopped on pve2
