# The drain is cancelled while a guest shuts down, and pitlane starts the guest again.
# The return; the shutdown has finished, so it cannot take the guest down again.
# It would hurt if the case waited for minutes for a guest that runs on its own node.

nodes 3
vm 101 on pve2 device hostpci0
immovable shut-down
at 10s ask drain pve2 yes
after draining 2s ask abort "the wrong node"
until closed
expect did start on=101 after did shutdown
expect guest 101 runs on pve2
expect journal closed ending=aborted within 2m of "ask abort"
