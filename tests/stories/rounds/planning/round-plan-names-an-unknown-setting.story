# A guest has a setting that pitlane does not know.
# The plan of a rolling update names it.
# After the approval the update finishes, without a further notice about it.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
give 101 setting accelerator0 1
system all offers openssl 3.5.4-1
at 10s round plan "soak: 20s"
at 2m round begin
until 40m
expect says "accelerator0 (unknown to pitlane)" before 2m
expect round 1 is finished
expect told 1
expect says "tell to ops: Rolling update december is over"
