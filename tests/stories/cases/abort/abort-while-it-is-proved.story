# The machine is back and its new fan is not seen to turn; the operator calls it off.
# The abort in Proving: nothing about the part counts any more, the machine's own return does, and then everything goes back.
# It would hurt if a soak of two hours kept a machine away that a person wants back, or if its disks were not looked at.

nodes 3
ceph 2
channels pager mail
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 2m ask abort "known, the sensor is mounted wrongly"
after giving-back 2s ask abort "again"
until closed
expect journal closed ending=aborted within 10m of "ask abort"
