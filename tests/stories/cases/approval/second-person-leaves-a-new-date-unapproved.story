# One person moves announced work, and nobody approves the new date.
# The customer hears nothing until the old date passes, and then that the work is postponed.
# It would hurt if customers planned around a date that is not approved.

nodes 3
mode approve
second-person
ct 101 on pve2
customer acme owns 101
at 0s ask by anna plan pve2 in 3h for 2h yes
at 1m ask by ben approve
at 2m ask by anna plan pve2 in 9h for 2h
until 190m
expect never journal letters-written after 2m before 3h
expect journal letters-written occasion=postponed 1
