# A colleague approves before the requester: a planned drain, then one without a date.
# Each refusal names a way out, and the two follow it.
# It would hurt if the work needed a third person.

nodes 3
mode approve
second-person
vm 101 on pve1
at 1m ask by alice plan pve1 in 2d for 2h
at 2m ask by bob approve
at 3m ask by alice approve
at 4m ask by alice plan pve1 in 2d for 2h
at 5m ask by alice approve
at 6m ask by bob approve
at 7m ask case 1 abort sooner
at 8m ask by alice drain pve1
at 9m ask by bob approve
at 10m ask by alice approve
at 11m ask case 2 abort order
at 12m ask by alice drain pve1
at 13m ask by alice approve
at 14m ask by bob approve
until 16m
expect journal refused 2
expect journal approved-too 2
expect journal drain-begins
expect says "move the date with pitlane drain pve1 --at TIME; then alice approves first and bob second"
expect says "pitlane cancel 2, and ask for the drain again"
