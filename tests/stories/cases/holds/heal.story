# The repair takes days, so a person lets Ceph heal: noout goes although OSDs are down.
# Heal: journaled with the person's name, noout stays gone, the case goes on.
# It would hurt if noout were set again on the next turn, or the return waited for it.

nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 2h ask heal
after handed-over 3h page pve2
after handed-over 20h sensor pve2 FAN3 good
after handed-over 20h technician closes pve2
after handed-over 21h ask done "new fan, took a day"
until closed
expect did noout_off within 1m of "ask heal"
expect did noout_on 1
