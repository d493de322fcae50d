# Guest 101 ignores its power button, and has a shutdown timeout of 20 seconds.
# pitlane names it after that time, although its task waits for three minutes.
# Without a deadline it does not force the guest off.

nodes 3
vm 101 on pve1 deaf
startup 101 down 20
at 10s ask cluster stop
until 1m
expect cluster waits guest-does-not-shut-down
expect guest 101 runs on pve1
