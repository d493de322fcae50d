# A node's only OSD dies with its disk. With three hosts, Ceph cannot heal.
# A person approves the plan with its warning, and the disk may be pulled, also after the OSD is destroyed.
# It would hurt if the repair waited for a clean Ceph that only the repair can bring.

nodes 3
ceph 1
vm 101 on pve2
at 10s osd 1 fails
at 1m alarm pve2 disk:sdb
at 15m ask approve
after handed-over 1m human purges 1
after handed-over 2m pull-page pve2
until 20m
expect never did noout_on before "ask approve"
expect says "may be taken out"
