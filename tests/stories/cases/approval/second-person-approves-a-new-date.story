# Two people approve work for a date. One person moves it, and later declares an emergency.
# Each time, the plan has to be approved again.
# It would hurt if one person could start at once what two had approved for the night.

nodes 3
mode approve
second-person
ct 101 on pve2
customer acme owns 101
at 0s ask by anna plan pve2 in 5h for 2h yes
at 1m ask by ben approve
at 2m ask by anna plan pve2 in 3h for 2h
at 3m ask by anna approve
at 4m ask by ben approve
at 5m ask by anna emergency hurry
until 8m
expect guests as before
expect case 1 waits approval
expect request 4 accepted
expect never journal letters-written after 2m before 4m
expect journal letters-written occasion=moved
