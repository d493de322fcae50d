# One backup has a network card more than its guest has today, and another has a card without a bridge.
# The simulated cluster panics if a copy starts with any card.
# Both copies boot without a network, answer, and are removed.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve2 disk 4
restore-script
restore-tests
restore 101 backup-has extra-card
restore 102 backup-has card-without-bridge
until 8m
expect journal restore-tried result=answered 2
