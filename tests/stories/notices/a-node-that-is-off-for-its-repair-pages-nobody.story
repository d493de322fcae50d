# pve2 is handed over and switched off, and the alert NodeDown fires for it. Later it fires for pve3.
# Only pve3 pages.
# It would hurt if each repair woke the person on call, or if a second failure did not.

nodes 3
channels pager ops
class node-down
action page
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 6m alarm pve2 FAN3
after handed-over 30m alarm pve3 FAN3
until 1h
expect paged 1
expect never paged before "alarm pve3"
