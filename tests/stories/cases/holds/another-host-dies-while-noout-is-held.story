# The technician has one node, and the machine next to it dies.
# The second failure, when it is a whole host: a person is called once, the page stops saying safe, nothing new is taken.
# It would hurt if the case went on as if one node were out, or if the repaired node were kept from coming back.

nodes 5
ceph 2
soak 30m
channels pager mail
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 3m dies pve4
after handed-over 5m page pve2
after handed-over 10m boots pve4
after handed-over 14m page pve2
after handed-over 15m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect paged about second-failure 1
expect shown unsafe before "boots pve4"
expect journal closed ending=returned
