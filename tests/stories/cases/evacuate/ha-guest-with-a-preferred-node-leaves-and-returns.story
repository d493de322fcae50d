# An HA guest prefers the node that has to leave, so Proxmox blocks every migration of it by hand.
# HA moves it in maintenance all the same, so the verdict is YES, and the guest leaves and returns.
# It would hurt if the commonest HA rule refused every drain.

# Tests the check ha-candidates.
nodes 3
vm 101 on pve1 ha
prefers home 101 on pve1
soak 10s
at 30s check pve1
at 1m ask drain pve1 yes
after handed-over 30s technician opens pve1
after handed-over 50s technician closes pve1
after handed-over 2m ask done
until closed
expect shown yes
expect migrate 101 to pve2
expect never warned anything
expect guests as before
