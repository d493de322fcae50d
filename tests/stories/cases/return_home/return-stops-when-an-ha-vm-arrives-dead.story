# HA brings a VM home and gives up starting it.
# The operators are paged.
# In the end the container still runs where it went, and waits for a retry.

nodes 3
soak 1m
channels oncall ops
ct 101 on pve1
vm 102 on pve1 ha
at 10s ask drain pve1 yes
after handed-over 2m ask done
after handed-over 219s human stops 102
after handed-over 220s ha gives-up 102
until 15m
expect paged about arrival-failed-102
expect never migrate 101 to pve1
expect case 1 waits arrival-failed
