# A broken backup has left its lock on a guest, and no task runs.
# The stop is refused with the command that unlocks the guest.
# After that command, it is accepted.

nodes 3
channels oncall ops
cluster-stop allowed
vm 102 on pve2 lock backup
at 30s ask cluster stop
at 2m unlock 102
at 3m ask cluster stop
until cluster-stopped
expect request 1 refused
expect says "qm unlock 102"
expect request 2 accepted
