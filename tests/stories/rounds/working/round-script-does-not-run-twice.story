# A person calls the case off while the script runs. The script ends well.
# When the round is resumed, it does not run the script again.
# The node is not drained a second time.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all script firmware "version 1"
at 10s round begin "work: script" "script: firmware" "nodes: [pve1]"
after handed-over 20s ask abort "wrong night"
at 10m round resume
until closed
expect did script 1
expect journal drain-begins 1
