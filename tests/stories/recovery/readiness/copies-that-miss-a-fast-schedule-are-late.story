# A guest should be replicated every minute, and backed up every hour.
# Its replica is 40 minutes old, and its backup six hours.
# The verdict and the recovery status report both.

nodes 3
mode approve
recovery rate pbs 100
vm 101 on pve2 disk 8
replicates 101 to pve3 behind 40m
job 101-0 planned */1
backup 101 on pbs aged 6h
job nightly planned hourly
at 1m flaps pve2 FAN3 times 3 every 60
at 7m recovery cards
until 10m
expect warned replication-ill
expect warned no-good-backup
expect says "has missed a planned run"
expect says "the last planned run of job nightly"
