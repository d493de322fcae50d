# The technician puts in another board, whose processor lacks a feature; an HA guest sees its node's own processor, and HA would bring it home live, unasked.
# The way home: the HA maintenance is kept and somebody is woken, until a person has chosen; here the guest's owner has HA stop it.
# It would hurt if giving the maintenance back sent the guest to a processor on which it dies.

nodes 3
soak 30m
channels pager mail
vm 101 on pve2 ha
vm 102 on pve2 ha
cpu host 101
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m estate processor pve2 lacks avx2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new board"
after proving 3m ask accept cpu-flags "another processor"
after giving-back 5m status
after giving-back 10m human ha 101 stopped
until closed
expect guest 101 is stopped on pve1
expect never migrate 101 to pve2
expect paged about unlike-101
