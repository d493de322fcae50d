# Two of four members are cut off for half of each minute, twelve times, from the third second of the drain on. Guests on their way stand still, and are unlocked by a person.
# The drain: it goes on whenever it can see, begins nothing when it cannot, and takes nobody for dead.
# It would hurt if flapping quorum made it lose count of who is on the way.

nodes 4
ceph 2
soak 2m
containers restart
vm 101 on pve2 ha
vm 102 on pve2 gib 8
ct 103 on pve2
vm 104 on pve2 disk 20
stopped 105 on pve2
vm 107 on pve3 ha
vm 108 on pve1 gib 16
at 50s ask drain pve2 yes
at 55s flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after draining 3s cut pve1
after draining 3s cut pve3
after draining 33s uncut pve1
after draining 33s uncut pve3
after draining 63s cut pve1
after draining 63s cut pve3
after draining 93s uncut pve1
after draining 93s uncut pve3
after draining 123s cut pve1
after draining 123s cut pve3
after draining 153s uncut pve1
after draining 153s uncut pve3
after draining 183s cut pve1
after draining 183s cut pve3
after draining 213s uncut pve1
after draining 213s uncut pve3
after draining 243s cut pve1
after draining 243s cut pve3
after draining 273s uncut pve1
after draining 273s uncut pve3
after draining 303s cut pve1
after draining 303s cut pve3
after draining 333s uncut pve1
after draining 333s uncut pve3
after draining 363s cut pve1
after draining 363s cut pve3
after draining 393s uncut pve1
after draining 393s uncut pve3
after draining 423s cut pve1
after draining 423s cut pve3
after draining 453s uncut pve1
after draining 453s uncut pve3
after draining 483s cut pve1
after draining 483s cut pve3
after draining 513s uncut pve1
after draining 513s uncut pve3
after draining 543s cut pve1
after draining 543s cut pve3
after draining 573s uncut pve1
after draining 573s uncut pve3
after draining 603s cut pve1
after draining 603s cut pve3
after draining 633s uncut pve1
after draining 633s uncut pve3
after draining 663s cut pve1
after draining 663s cut pve3
after draining 693s uncut pve1
after draining 693s uncut pve3
after draining 12m unlock 101
after draining 12m unlock 102
after draining 12m unlock 104
until closed
expect never journal died
expect journal closed ending=returned
