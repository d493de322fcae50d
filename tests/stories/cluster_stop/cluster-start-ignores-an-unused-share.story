# A share that no guest uses stays off, and makes the nodes' lists of storages hang.
# pitlane uses the cluster's list instead.
# All guests start.

nodes 3
channels oncall ops
cluster-stop allowed
shared archive kind nfs server 192.0.2.9
vm 101 on pve1 ha noboot
vm 102 on pve2 noboot
at 10s ask cluster stop power-off
at 4m share archive is off
at 4m share archive hangs the list
at 5m power returns
at 7m ask cluster start
until 10m
expect did start 2 before 9m
expect never paged
expect guests as before
