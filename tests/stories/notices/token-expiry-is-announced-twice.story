# The Proxmox API token expires in 21 days and an hour; then it is replaced by one of 5 days and an hour, and at last renewed.
# Each date is announced once when it is less than three weeks ahead, and once more five days ahead; nothing follows the renewal.
# Otherwise pitlane would lose the cluster without warning, or repeat the warning at every poll.

nodes 3
channels pager mail
token expires in 505h
at 2h token expires in 121h
at 4h token expires in 2160h
until 5h
expect told about token 1 before 2h
expect told about token 3
expect never told after 4h
