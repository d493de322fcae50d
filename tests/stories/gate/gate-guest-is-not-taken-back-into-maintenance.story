# A container does not start at home, and a person has put the node on which it ran into maintenance.
# It stays at home, and operators are paged.
# It would hurt if it were moved to a server that is about to be switched off.

nodes 3
channels oncall ops
soak 2m
ct 101 on pve2
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 1m hook 101 missing on pve2
after handed-over 2m ask done
at 6m human maintenance on pve3
until 12m
expect migrate 101 to pve3 1
expect guest 101 is stopped on pve2
expect paged about arrival-failed-101
expect told about down-101 after 6m
