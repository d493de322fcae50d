# The helper disappears from every node, and with it the access to Ceph.
# One notice names all of it, although the helpers' own test is not due for two hours.
# Otherwise one cause would be told four times.

nodes 3
ceph 1
channels pager mail
at 5m helper removed from pve1
at 5m helper removed from pve2
at 5m helper removed from pve3
at 5m spoil CephLook unreachable for 99999
until 3h
expect told about access 1 before 20m
expect told about access 1
