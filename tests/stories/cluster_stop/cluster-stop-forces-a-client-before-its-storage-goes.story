# A guest on the share of guest 100 ignores its shutdown.
# It is forced off early enough for the server to shut down cleanly.
# A slow guest on another storage keeps its time.

nodes 3
channels oncall ops
cluster-stop allowed
shared nas kind nfs server 10.50.0.9 by guest 100
served nas by guest 100
vm 100 on pve1
vm 101 on pve2 deaf
vm 102 on pve3
lies 101 on nas
startup 100 takes 60
startup 102 takes 320
at 10s ask cluster stop within 8m
until cluster-stopped
expect did force_stop on=101 before did shutdown on=100
expect did force_stop 1
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
