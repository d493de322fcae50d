# A failed migration leaves a VM paused on its node, and pitlane is then away for a day.
# The VM does not count as brought back, so the cancelled case stays open for it.
# It would hurt if the case forgot a guest that is down.

nodes 3
vm 101 on pve2
at 5s spoil-move 101 stuck
at 10s ask drain pve2 yes
at 3m pitlane dies for 72000
at 20h10m ask abort "over"
until 20h15m
expect journal approval-too-old 1
expect never journal closed
