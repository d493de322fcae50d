# The node crashes during the return, and a service fails after its boot.
# The guest returns only when the checks have passed again; an operator is asked meanwhile.
# It would hurt if the checks from before the crash still counted.

nodes 3
channels oncall ops
soak 2m
vm 101 on pve2 gib 24
at 1m ask drain pve2 yes
after handed-over 2m ask done
after giving-back 5s dies pve2
after giving-back 2m boots pve2
after giving-back 200s service pve2 pvestatd stops
after giving-back 60m service pve2 pvestatd runs
until closed
expect never migrate 101 to pve2 after "dies pve2" before "pvestatd runs"
expect paged after "pvestatd stops"
expect journal proved 2
