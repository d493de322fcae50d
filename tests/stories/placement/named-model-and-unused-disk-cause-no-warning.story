# An HA guest has the older generation's processor model, and keeps its old local disk as an unused volume.
# The verdict for the newer node warns of neither.
# Otherwise every verdict of such a site would have warnings that nothing can end.

nodes 4
vm 101 on pve1 ha
node pve1 level 4
cpu Haswell-noTSX 101
config 101 unused
at 10s check pve1
until 30s
expect shown yes
expect never warned anything
