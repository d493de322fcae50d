# The fan is cleaned, fails again, is cleaned again, and fails again.
# The memory: the third time the work order asks for replacement and names the cases before; it survives closing and a new process.
# It would hurt if a technician cleaned the same fan for the third time, with guests moved for it each time.

nodes 3
ceph 2
soak 1h
channels pager mail
budget drains 10
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m sensor pve2 FAN3 good
after handed-over 15m technician closes pve2
after handed-over 18m ask done "cleaned"
at 5h flaps pve2 FAN3 times 3 every 60
after handed-over-2 5m technician opens pve2
after handed-over-2 10m sensor pve2 FAN3 good
after handed-over-2 15m technician closes pve2
after handed-over-2 18m ask done "cleaned"
at 9h restart
at 10h flaps pve2 FAN3 times 3 every 60
after handed-over-3 5m technician opens pve2
after handed-over-3 10m sensor pve2 FAN3 good
after handed-over-3 15m technician closes pve2
after handed-over-3 18m ask done "cleaned"
after handed-over-3 1m work-order
until 13h
expect journal came-again case=3 enough=true
