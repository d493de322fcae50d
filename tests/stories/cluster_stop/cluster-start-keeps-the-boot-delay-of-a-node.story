# pve1 delays its guests by two minutes after its boot, and pve2 does not.
# pitlane starts no guest of pve1 sooner than pve1 would.
# The guest of pve2 starts at once.

nodes 3
cluster-stop allowed
boot-delay pve1 120
vm 101 on pve1 noboot
vm 201 on pve2 noboot
at 10s ask cluster stop within 8m
at 5m power returns
at 5m ask cluster start
until closed
expect did start on=201 before 7m
expect never did start on=101 before 8m20s
expect guests as before
expect no guest was harmed
