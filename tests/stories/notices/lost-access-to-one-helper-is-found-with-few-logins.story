# The helper disappears from one node while Ceph is read through another, and is installed again after the notice.
# The next test of the helpers, two hours after the first, finds it.
# Otherwise it would stay unnoticed, or frequent logins would fill the nodes' journals.

nodes 3
ceph 1
channels pager mail
at 5m helper removed from pve3
at 140m helper installed on pve3
until 3h
expect never told about access before 2h
expect told about access 1
