# pitlane dies between an order and its command, and sends the command once it is back.
# It dies again right after that, and somebody switches the server on.
# The command is not sent a second time, and an order that waited too long is not sent at all.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 301s pitlane dies for 59
at 361s pitlane dies for 30
at 370s boots pve2
at 9m pitlane dies for 300
at 10m recovery power-off pve2
at 15m recovery power-off pve2
at 901s pitlane dies for 240
until 21m
expect did power_off 1
