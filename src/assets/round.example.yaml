# A rolling update, with every key and its default. Try it with: pitlane update plan FILE
round: monthly
work: upgrade                 # or: reboot; or: script
# script: firmware            # for work: script
nodes: all                    # or a list
except: []
order: []                     # these first; then Ceph's monitors, if Ceph is updated; then the emptiest
first: {nodes: 1, soak: 1h}   # they carry their guests for so long before the others follow
# reboot: if-needed           # or: always (the default of work: reboot); or: never
# when: nights                # a calendar beside the policies
# soak: 10m                   # the checks of each node pass for so long before its guests come home; without it, later nodes need 2m
back_within: 30m              # after that, a node that is not back from its reboot calls a person
stop_on: [failure, alarm, other-packages, stopped-guest]
refresh: false                # true: run apt-get update on every node before the plan is made
in_place: false               # true: no drain if a node needs no reboot and nothing restarts that guests depend on
leave_containers: false       # true: containers stay on updated nodes, so most restart once instead of twice
# check: storage              # your own check, which must pass before a node leaves and before the next one does
# check_within: 1h            # a check that fails is repeated for so long; then the rolling update halts
# after: {cluster: staging, for: 7d}   # in a fleet: that cluster runs the same packages first; changes: [kernel] limits it
