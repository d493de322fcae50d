# During a recovery our clock is a month ahead, first while pitlane runs, then at its start.
# An outage: no red card, no late vendor, no letter and no post follows from a wrong clock.
# It would hurt if customers were promised the next message for a month later.

nodes 4
channels pager ops
recovery
begins 2026-08-10T07:00:00Z
vm 101 on pve1 disk 40
vm 201 on pve2 disk 40
vm 301 on pve3 disk 40
customer acme owns 201
at 10m dies pve2
at 16m recovery begin pve2
at 17m recovery vendor SR-4711 "a board on site" 4h "the duty manager" 2h
at 18m our-clock 2592000
at 22m our-clock 0
at 24m pitlane dies for 30
at 24m our-clock 2592000
at 28m our-clock 0
at 29m recovery posts
at 29m recovery cards
until 30m
expect never journal red-card
expect never journal letters-written after "our-clock"
