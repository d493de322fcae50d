# pitlane is down for a minute when the order with a deadline arrives.
# It must still let HA disarm before it shuts down HA's guest, because there is time for that.
# Otherwise HA would note the guest as stopped, and not start it after the boot.

nodes 3
cluster-stop allowed
vm 101 on pve1 ha noboot
at 10s pitlane dies for 60
at 10s battery is low within 8m
after cluster-stopped 1m power returns
until 15m
expect guest 101 runs on pve1
expect never did start
