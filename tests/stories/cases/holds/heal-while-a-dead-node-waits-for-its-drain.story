# A disk is serviced on a node without guests. A fan fails, the node dies before it can be drained, and an operator lets Ceph heal.
# noout is cleared at once. It is set again for the drain when the node is back, and then stays.
# It would hurt if noout stayed on the dead node, or if the later repair went without it.

nodes 4
ceph 2
vm 101 on pve1
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m alarm pve2 FAN3
after preparing-2 2m dies pve2
after preparing-2 5m ask heal
after preparing-2 20m boots pve2
after preparing-2 22m technician inserts 2 on pve2
until 1h
expect did noout_off within 1m of "ask heal"
expect did noout_on after "boots pve2"
expect held noout on pve2
