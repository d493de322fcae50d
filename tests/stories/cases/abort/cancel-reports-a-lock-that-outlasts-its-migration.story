# A drain is cancelled, and a guest keeps its lock on the target long after its migration has ended.
# The case says that the guest is locked, because only a person can remove that lock.
# The guest returns once the lock is gone.

nodes 3
vm 101 on pve1
at 1m ask drain pve1 yes
at 65s ask abort "not today"
at 71s lock 101 migrate
at 5m unlock 101
until closed
expect guests as before
expect waits guest-locked
