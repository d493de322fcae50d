# pitlane's clock is wrong when a plan is due. Later the window's hours change, its day is closed and opened again, and the calendar is deleted.
# The rolling update is created once the clock is right, moves with the window, and is cancelled while it has no window.
# An update would otherwise wait for hours in which no node may begin, or a schedule would end in silence.

nodes 3
begins 2027-01-11T09:00:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
system all offers openssl 3.5.4-1
at 0s schedule save "every: second Tuesday" "plan_ahead: 36h55m" "refresh: false" "standing_approval: {changes: [packages]}"
at 2m our-clock 7200
at 8m our-clock 0
at 10m schedule calendar when nights UTC tue 21:00-05:00
at 12m schedule calendar closed 2027-01-12 "change freeze"
at 14m restart
at 15m schedule calendar when nights UTC tue 21:00-05:00
at 17m schedule calendar when any
at 19m restart
at 20m schedule show
until 20m
expect journal round-noted is=rescheduled
expect journal update-schedule is=no-window
expect journal update-schedule is=unusable
