# Two nodes are in maintenance, one after the other; the second takes guests of the first along, and HA forgets where those came from.
# The homes that pitlane remembers: the second node returns first, and gets from HA what is not its own.
# It would hurt if the case of the second node waited for the first, or kept its guests.

nodes 5
budget nodes 2
budget drains 9
helper allows 2
soak 1m
vm 101 on pve1 ha
vm 102 on pve1 ha
vm 103 on pve1
vm 201 on pve2 ha
vm 202 on pve2
vm 301 on pve3
vm 302 on pve3
vm 303 on pve3
vm 304 on pve3
vm 401 on pve4
vm 402 on pve4
vm 403 on pve4
vm 404 on pve4
vm 501 on pve5
vm 502 on pve5
vm 503 on pve5
vm 504 on pve5
at 10s ask drain pve1 yes
after case-1:handed-over 1m ask drain pve2 yes
after case-2:handed-over 1m ask case 2 done "new board"
after case-2:handed-over 20m ask case 1 done "new board"
until closed
expect journal closed ending=returned case=2 before "case 1 done"
expect guests as before
