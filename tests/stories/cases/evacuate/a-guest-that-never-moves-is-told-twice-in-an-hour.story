# Every live move of a guest fails.
# The tries and the notices: a page after the third try, one more when pitlane gives up after ten, and none in between.
# It would hurt if each try called somebody, or if nobody learned that there is no next one.

nodes 3
channels oncall ops
vm 101 on pve2
at 30s spoil-moves 101 times 12
at 1m flaps pve2 FAN3 times 3 every 60
until 70m
expect paged 2
expect migrate 101 10
