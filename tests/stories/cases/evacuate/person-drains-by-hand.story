# A person drains a node for new firmware and says yes to whatever the plan is.
# The same way without an alarm: no confirmation, a short soak, and the person's name in the story.
# It would hurt if planned work needed another tool than unplanned work.

nodes 3
ceph 2
vm 101 on pve1 ha
vm 102 on pve1
ct 103 on pve1
at 1m ask drain pve1 yes
at 90s ask drain pve1 yes
after handed-over 5m technician opens pve1
after handed-over 25m technician closes pve1
after handed-over 28m ask done "firmware is new"
until closed
expect journal person-opened
expect journal closed ending=returned
