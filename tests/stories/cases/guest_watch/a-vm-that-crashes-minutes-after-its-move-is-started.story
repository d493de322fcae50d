# A VM crashes five minutes after the hand-over. Another shuts itself down after a quarter of an hour.
# The first is reported and started again. The second is its owner's concern.
# It would hurt if the last guests of a drain were hardly watched.

nodes 3
channels pager ops
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 5m guest 101 crashes
after handed-over 15m guest 102 crashes
after handed-over 18m report 1
until 19m
expect paged 1
expect paged about down-101 within 30s of "101 crashes"
expect told about recovered-101
expect guest 101 runs on pve1
expect guest 102 is stopped on pve3
