# Three of five nodes die together, pitlane restarts, and one node returns after half an hour.
# Meanwhile the overview names their guests, which count as down since the nodes died.
# It would hurt if the report told customers of minutes, when they waited for half an hour.

nodes 5
channels pager ops
recovery rate pbs 200
vm 401 on pve4
at 1m dies pve3
at 1m dies pve4
at 1m dies pve5
at 10m pitlane dies for 60
at 20m concerns
at 31m boots pve3
at 40m boots pve4
until 45m
expect says "401 (vm401) is back on pve4 after 41m"
expect says "pve4 ran: vm401"
