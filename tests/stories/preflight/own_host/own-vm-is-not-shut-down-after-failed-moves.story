# Three migrations of pitlane's VM fail, and an operator asks to shut it down instead.
# The request is refused. No flag is set until a retry has moved that VM.
# With its VM off, pitlane could neither finish the drain nor undo it.

nodes 3
ceph 2
channels pager ops
immovable shut-down
vm 101 on pve2
vm 102 on pve2
self like 102
at 30s spoil-move 102 aborted
at 30s spoil-move 102 aborted
at 30s spoil-move 102 aborted
at 1m ask drain pve2 yes
at 3m ask drain pve2 yes shut-down 102
until 6m
expect request 2 refused
expect never did shutdown
expect never did noout_on before journal arrived guest=102
expect case 1 is handed-over
