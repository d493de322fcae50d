# The failback moves a container to its node, where it does not start.
# The operators are paged, and the status asks for them until it runs.
# It would hurt if the status said that nobody is needed.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 10s
ct 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 8m boots pve2
at 10m ask done "changed the board"
at 13m recovery failback pve2
at 13m11s hook 101 missing on pve2
at 19m recovery needs pve2
at 20m hook 101 there on pve2
at 20m human starts 101
at 22m recovery needs pve2
until 23m
expect says "page to pager: pve2 works, but a failback went wrong: 1 guest down" after 13m
expect says "next to act: an operator" before 20m
expect says "next to act: nobody" after 21m
