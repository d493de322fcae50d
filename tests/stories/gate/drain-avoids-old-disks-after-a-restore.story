# A replicated guest is restored to shared storage.
# Its replication job stays disabled.
# A later drain does not send it to the node that holds its old disks.

nodes 3 gib 64
channels pager ops
soak 10s
vm 101 on pve1 gib 30
vm 301 on pve3 gib 4
cpu host 301
node pve3 flags +hle +rtm
node pve2 flags +hle +rtm
disk 301 gib 4
replica 301 on pve2
storage local-lvm dies on pve1
storage local-lvm dies on pve2
bmc
recovery power pve3 5N81-4D2W
bmc pve3 serial 5N81-4D2W
short-waits
recovery rate pbs 200
restore-script
at 63s dies pve3
at 261s recovery off pve3 5N81-4D2W
at 271s recovery approve pve3 as alice
at 10m storage local-lvm works on pve1
at 10m storage local-lvm works on pve2
at 10m boots pve3
at 13m ask case 1 abort later
at 14m ask case 1 hands-off
at 16m ask drain pve2 yes
until 19m
expect says "a migration would run the disabled replication job 301-0"
