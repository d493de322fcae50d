# A colleague moves a guest onto the node after it was handed over.
# "safe to power off", which is judged afresh each time and never remembered from the hand-over.
# It would hurt if the page went on saying safe with a customer's machine aboard.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 105 on pve1
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 1m page pve2
after handed-over 2m human moves 105 to pve2
after handed-over 3m page pve2
after handed-over 10m human moves 105 to pve1
after handed-over 12m page pve2
after handed-over 13m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect shown unsafe after "moves 105 to pve2" before "moves 105 to pve1"
