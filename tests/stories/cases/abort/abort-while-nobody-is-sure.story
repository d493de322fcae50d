# The operator calls it off while the alarm is still being confirmed.
# The abort: nothing was taken, so it is closed at once, and the alarm that still fires opens no second case.
# It would hurt if an alarm that a person has judged came back every minute.

nodes 3
ceph 2
vm 101 on pve2
at 1m alarm pve2 FAN3
after confirming 2m ask abort "known, the fan is on order"
until 45m
expect journal closed ending=aborted
expect cases 1
expect never did anything
