# A VM is pinned to CPUs that no other node has, and another VM has QEMU arguments that pitlane cannot check.
# The recovery status says that the first cannot start elsewhere, and only of the second that it may not.
# Otherwise a doubt would contradict the certain finding about the same setting.

nodes 3
recovery
node pve1 threads 64
vm 101 on pve1
vm 102 on pve1
give 101 setting affinity 32-39
give 102 setting args -kernel /srv/kernel
at 1m recovery cards
at 2m check pve1
until 3m
expect shown no
expect says "red 101"
expect says "the setting affinity needs CPU 32"
expect warned target-in-doubt guest=102
