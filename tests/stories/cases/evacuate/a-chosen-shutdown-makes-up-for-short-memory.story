# The other nodes have no room for a large guest, so a person has it shut down.
# The plan, which needs no target for it.
# It would hurt if a full cluster could never be maintained.

nodes 3 gib 32
soak 10s
vm 101 on pve1 gib 20
vm 201 on pve2 gib 20 ha
vm 202 on pve2 gib 1
vm 301 on pve3 gib 20
at 1m ask drain pve2 yes
at 3m ask drain pve2 yes shut-down 201
after handed-over 1m ask done
until closed
expect never migrate 201
expect did shutdown on=201 1
expect guests as before
