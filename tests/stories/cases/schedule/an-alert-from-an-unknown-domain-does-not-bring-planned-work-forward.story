# Work on pve2 is planned for tomorrow. In mode act an alert about a pve2 of another domain is confirmed.
# A person is called, and the date stays.
# It would hurt if another site's alert turned planned work into an emergency.

nodes 3
channels pager ops
vm 101 on pve2
at 1m ask plan pve2 in 20h for 2h yes
at 5m alarm pve2 FAN3 from other-site.example
until 30m
expect paged about before-the-date
expect case 1 waits scheduled
expect never did anything
