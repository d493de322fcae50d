# Two restored guests grow, so that their repaired node has space for either but not for both.
# The plan has a command for the first, and says why it has none for the second.
# It would hurt if the pasted commands filled the storage.

nodes 3
recovery rate pbs 200
soak 2m
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
at 2m dies pve2
at 5m recovery begin pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 7m recovery paste 102
at 12m boots pve2
at 14m ask done
at 18m disk 101 gib 300
at 18m disk 102 gib 300
at 80m recovery home pve2
until 81m
expect says "qm migrate 101 pve2"
expect says "102 (vm102) does not fit on pve2 once the guests above are back"
