# Every move of a container whose disk goes with it fails, and each try stops it.
# The tries: after one a person is called, and the container is left alone.
# It would hurt if a customer's container went down again and again for an hour.

nodes 3
containers restart
channels oncall ops
ct 201 on pve2 disk 8
at 30s spoil-moves 201 times 12
at 1m flaps pve2 FAN3 times 3 every 60
until 1h
expect migrate 201 1
expect paged about move-fails-201
