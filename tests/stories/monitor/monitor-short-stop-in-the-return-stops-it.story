# A repaired fan passes the soak, and stops for five seconds while the guests are moved back.
# The return: an alert that began and ended between two polls stops it.
# It would hurt if the case closed and took that stop with it, so that no new case is opened.

nodes 3
ceph 2
bmc
monitor bmc
soak 1m
vm 101 on pve2 ha
at 2m30s hardware pve2 fan FAN3 stopped 3 times
after handed-over 1m ask done "cleaned FAN3"
after giving-back 1s hardware pve2 fan FAN3 stopped 1 times
after giving-back 0s spoil HelperMaintenance refused for 120
until 12m
expect journal return-stopped
expect case 1 is handed-over
