# A guest that cannot move is shut down for the work, and its node starts it at boot, ten minutes before the guests return.
# pitlane must journal that it runs, and the report must count it as off only from when it was seen down until then.
# Otherwise the report tells a customer of a longer downtime than there was.

nodes 3
mode approve
vm 102 on pve2 device hostpci0
immovable shut-down
at 1m ask drain pve2
at 3m ask approve
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "firmware is new"
after closed 0s report 1
until 50m
expect journal runs-again guest=102 before journal proved
expect never did start
