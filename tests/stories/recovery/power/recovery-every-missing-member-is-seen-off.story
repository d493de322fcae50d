# Three of five members are dead, and two of them had no guests.
# The expected votes are lowered only when a person has seen all three off.
# The word about one of them ends when it shows up again.

nodes 5
recovery rate pbs 100
vm 101 on pve2
at 2m dies pve2
at 2m dies pve3
at 2m dies pve4
at 4m recovery off pve2 X
at 4m recovery off pve1 X
at 4m recovery off pve3 Y
at 6m recovery commands pve3
at 7m recovery off pve4 Z
at 9m recovery commands pve3
at 10m dies pve5
at 10m boots pve3
at 14m dies pve3
at 16m recovery commands pve3
until 17m
expect never says "pvecm expected 2" before "recovery off pve4"
expect never says "pvecm expected 2" after "boots pve3"
