# After the approval the script on pve2 is changed.
# It is not run there, and no guest of pve2 moves.
# A person skips the node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all script firmware "version 1"
at 10s round begin "work: script" "script: firmware" "nodes: [pve1, pve2]" "reboot: always"
at 1m system pve2 script firmware "version 2"
at 10m round show
at 11m round skip pve2
until closed
expect never did script on=pve2
expect never migrate 201
