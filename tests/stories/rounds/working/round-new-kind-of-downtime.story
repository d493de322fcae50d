# The approved plan stops no guest. Then a container is started on pve2.
# Its restart is a new kind of downtime, so the case of pve2 asks for its own approval.
# The policy wants two people, for the round and for the case.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
ct 202 on pve2
second-person
at 1s human stops 202
at 1m round begin "work: reboot" "nodes: [pve2]"
at 2m human starts 202
at 3m round approve
at 4m round by colleague approve
at 5m round show
at 6m ask approve
at 7m ask by colleague approve
until closed
expect never migrate 202 before journal approved-too
expect migrate 202
