# The cluster's list is read while a returning guest still has its lock, and the tasks after the migration has ended.
# That is no lock without a task, so nobody is asked to look at it.
# The case closes when the next reading shows the guest unlocked.

nodes 3
vm 101 on pve1
at 1m ask drain pve1 yes
after handed-over 1m ask done
at 743s lock 101 migrate
at 746s unlock 101
until closed
expect guests as before
expect never waits guest-locked
