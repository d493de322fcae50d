# A node dies; the end of the outage is first unknown, then estimated, and then missed because nobody restores the guest.
# pitlane must mark the day, promise the next update in every post, keep that promise, and say in each post what is new.
# Otherwise customers read the same sentence again and again, and never learn when to look next.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 60
customer acme owns 101
at 1m recovery day
at 2m dies pve2
at 5m recovery day
at 6m recovery begin pve2
at 25m recovery off pve2 X
at 70m recovery post-texts
until 71m
expect journal letters-written occasion=outage-update within 16m of journal letters-written occasion=outage
