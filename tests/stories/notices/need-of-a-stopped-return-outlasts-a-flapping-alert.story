# A fan flaps just as its node returns to service, so the return stops and the operator is paged.
# The overview shows that page although the alert is silent at that moment.
# It would hurt if the person who was woken read that nobody is needed.

nodes 3
channels pager ops
soak 10s
short-waits
vm 201 on pve2 ha
vm 202 on pve2
at 1m ask drain pve2 yes
after handed-over 1m ask done
after giving-back 1s flaps pve2 FAN4 times 3 every 2
after giving-back 15s concerns
until 6m
expect paged about return-stopped 1
expect says "concern NotRepaired for whoever does the work: pve2 is not repaired"
