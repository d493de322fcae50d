# pve3 dies, and pve2 a minute later. Both boot, and guest 301 runs again by the time that quorum is back.
# The operators hear that quorum is back, and are not paged about the guest.
# It would hurt if somebody were told to start a guest that is running.

nodes 3
channels pager ops
vm 301 on pve3 ha
recovery rate pbs 200
at 61s dies pve3
at 123s dies pve2
at 936s boots pve3
at 936s boots pve2
until 20m
expect never paged after "boots pve3"
expect told after "boots pve3"
expect guest 301 runs on pve3
