# A guest that cannot move is asked to shut down, and the drain is called off before it is down.
# The way back; the guest may still go down after everything seems to be as it was.
# It would hurt if it stayed off, told as being home.

nodes 3
vm 101 on pve2 device hostpci0
vm 102 on pve3
immovable shut-down
at 10s ask drain pve2 yes
after draining 2s ask abort "the wrong node"
until closed
expect did start on=101 after did shutdown
expect guest 101 runs on pve2
