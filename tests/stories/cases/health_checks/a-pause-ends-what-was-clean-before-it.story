# noout is about to go back; the kill switch is pulled, and while nobody acts the node falls over and comes back.
# "clean for ten seconds": it begins anew after the pause, as the soak does.
# It would hurt if noout went in the first second after a return, when everything looks clean because nothing has peered yet.

nodes 3
ceph 2
soak 1s
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 3s ask pause "wait"
after giving-back 30s dies pve2
after giving-back 5m boots pve2
after giving-back 412s ask resume
until closed
expect never did noout_off before "ask resume"
expect never did noout_off within 9s of "ask resume"
expect journal closed ending=returned
