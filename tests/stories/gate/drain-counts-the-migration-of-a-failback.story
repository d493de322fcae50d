# A drain of pve1 begins while a failback migrates a guest to pve5, which is also the target of two guests of pve1.
# The failback's migration takes one of the two slots of pve5, so one of them waits.
# It would hurt if more migrations ran to a node than the configuration allows.

nodes 7 gib 64
channels pager ops
soak 10s
short-waits
recovery rate pbs 200
restore-script
vm 101 on pve1 gib 14
ct 301 on pve3 gib 8 ha
vm 401 on pve4 gib 8
vm 402 on pve4 gib 14
vm 501 on pve5 gib 2 ha
vm 502 on pve5 gib 14
vm 601 on pve6 gib 4
ct 702 on pve7 gib 2 ha
shared-storage nas on pve1 pve2 pve3 pve4 pve5 pve6 pve7
give 101 storage nas
storage nas dies on pve7
bridge vmbr8 on pve1 pve2 pve3 pve4 pve5 pve6
staged interface pve7 vmbr8 bridge
ct 142 on pve1 gib 2 bridge vmbr8
ct 950 on pve1 gib 2
at 0s system all boots in 30
at 63s dies pve5
at 193s recovery off pve5 5N81-4D2W
at 203s recovery approve pve5 as alice
at 263s boots pve5
at 303s ask case 1 done
at 353s recovery failback pve5 by alice
at 399s ask drain pve1 yes
until 12m
expect guest 502 runs on pve5
expect case 2 is handed-over
