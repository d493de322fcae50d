# The standing approval is taken away while the first node soaks.
# The rolling update halts before the second node, and goes on when a person resumes it.
# The other nodes would otherwise be updated under an approval that was taken back.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "except: [pve3]" "first: {soak: 3m}" "standing_approval: {changes: [packages]}"
at 14m schedule configure "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "except: [pve3]" "first: {soak: 3m}"
at 20m round resume
until 25m
expect never journal drain-begins case=2 before "round resume"
expect journal drain-begins case=2
