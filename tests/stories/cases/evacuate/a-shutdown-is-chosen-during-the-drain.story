# A guest's migrations keep failing, and a person has it shut down without cancelling the drain.
# The new plan, while the flags stay set.
# It would hurt if the other guests had to go home first.

nodes 3
ceph 2
soak 10s
vm 101 on pve2
vm 102 on pve2 gib 8 noboot
at 5s spoil-moves 102 times 500
at 10s ask drain pve2 yes
at 15m ask drain pve2 yes shut-down 102
after handed-over 1m ask done
until closed
expect did shutdown on=102 1
expect migrate 101 2
expect cases 1
expect guests as before
