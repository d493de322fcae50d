# A page shows a drain without a date. It gets a date, and then becomes an emergency.
# The approval from the old page is refused both times; one from a new page counts.
# It would hurt if a click began work at a time that the approver never saw.

nodes 3
mode approve
vm 101 on pve2
at 0s ask drain pve2
at 50s page loads case/1
at 1m ask plan pve2 in 5h for 2h
at 110s page sends
at 2m ask approve
at 3m ask emergency hurry
at 230s page sends
at 4m ask approve
at 280s page loads case/1
at 290s page sends
at 5m ask approve
until 7m
expect never did anything before 5m
expect case 1 is handed-over
