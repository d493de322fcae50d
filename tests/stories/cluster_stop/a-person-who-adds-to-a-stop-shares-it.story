# The UPS has ordered a stop, and alice gives it an earlier deadline.
# The stop is then hers too.
# So only a person starts the cluster again.

nodes 3
cluster-stop allowed
vm 101 on pve1
startup 101 takes 40
at 10s ask cluster stop within 8m as ups
at 20s ask cluster stop within 4m as alice
until 4m
expect stop is ordered by alice,ups
