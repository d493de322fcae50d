# After the repair, VMs run on the node but no container starts there.
# The return: one container tries it, and the others wait for a person's retry.
# It would hurt if every container were down for minutes to find the same fault.

nodes 3
channels oncall ops
soak 2m
vm 101 on pve2
ct 102 on pve2
ct 103 on pve2
ct 104 on pve2
at 1m ask drain pve2 yes
after handed-over 1m hook 102 missing on pve2
after handed-over 1m hook 103 missing on pve2
after handed-over 1m hook 104 missing on pve2
after handed-over 2m ask done
at 19m hook 102 there on pve2
at 19m hook 103 there on pve2
at 19m hook 104 there on pve2
at 20m ask retry
until closed
expect journal goes-home 2 before "ask retry"
expect guests as before
