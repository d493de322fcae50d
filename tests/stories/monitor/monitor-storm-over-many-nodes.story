# One power feed fails: the second supply of four nodes at once.
# Storm protection: one page, no drain, and false alarms when the feed is back.
# It would hurt if guests were moved from one affected node to the next.

nodes 5
action drain for psu
bmc
monitor bmc
short-waits
channels oncall ops
vm 101 on pve2 ha
at 2m hardware pve1 psu PS2 critical
at 2m hardware pve2 psu PS2 critical
at 2m hardware pve3 psu PS2 critical
at 2m hardware pve4 psu PS2 critical
at 6m status
at 7m hardware pve1 psu PS2 good
at 7m hardware pve2 psu PS2 good
at 7m hardware pve3 psu PS2 good
at 7m hardware pve4 psu PS2 good
until closed
expect paged 1
expect never did anything
expect journal false-alarm 4
