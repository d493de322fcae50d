# A drain is cancelled while a guest is listed on its target, and still has the lock of pitlane's own migration.
# That lock ends with the migration, so nobody is advised to remove it.
# When a reading shows the guest unlocked, its arrival is journaled and it returns.

nodes 3
vm 101 on pve1
at 1m ask drain pve1 yes
at 65s ask abort "not today"
at 71s lock 101 migrate
at 82s unlock 101
until closed
expect guests as before
expect never waits guest-locked
expect journal arrived guest=101
