# # The only page channel lives on the node
# The pager's gateway runs in a guest of the very node that is sick: taking it out would make pitlane mute.
# A person moves the guest away, and the node may leave.

# Tests the check channels.
nodes 3
vm 101 on pve2
vm 102 on pve2
channels oncall ops
channel oncall in 101
soak 1h
at 1m alarm pve2 FAN3
at 20m status
at 30m human moves 101 to pve3
after handed-over 10m clears pve2 FAN3
after handed-over 20m ask done "new fan"
until 4h
expect waits channel-on-node
expect never journal drain-begins before "human moves 101"
expect journal drain-begins
