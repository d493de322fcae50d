# The texts of the status page in English. To change one, put its line into a file of this name in the directory `public.texts`.

# Dates and durations
time.weekdays: Monday, Tuesday, Wednesday, Thursday, Friday, Saturday, Sunday
time.months: January, February, March, April, May, June, July, August, September, October, November, December
time.date: "{weekday} {day} {month} {year}"
time.month: "{month} {year}"
time.moment: "{date}, {time}"
time.within_a_day: "{date}, {from} to {to}"
time.over_days: "{from} to {to}"
time.days: "{n} days"
time.hours: "{n} h"
time.minutes: "{n} min"
time.seconds: "{n} s"

# Around every page
status.language: English
status.skip: Skip to the content
status.status: Status
status.history: History
status.help: "Help: {contact}"
status.zone: "Time zone: {zone}"
status.feed: Feed
status.calendar: Calendar
status.copy: Our page for emergencies
status.missing: This page does not exist
status.unavailable: This page is not available. Try again in a minute.

# The first page
status.all.works: Everything works
status.all.maintenance: Maintenance interrupts some servers
status.all.watching: It works again. We are watching it.
status.all.slow: Some services are slow
status.all.partial: Some services do not work
status.all.down: We have a major outage
status.updated: "Updated on {time}."
status.hourly: This page is renewed at least once an hour.
status.next: "Next update by {time}."
status.next_late: "The update that we promised by {time} is late."
status.lead: "Shift lead: {name}"
status.services: Services
status.servers: Virtual servers
status.last_days: "the last {n} days"
status.days_good: No incident reported
status.days_bad: "Incidents: {days}"
status.days_off: "Some servers were off or restarted: {days}"
status.days_unknown: "Days without data: {n}"
status.legend.incident: Incident
status.legend.off: Some servers were off or restarted
status.legend.unknown: No data
status.service.works: Works
status.service.maintenance: Maintenance
status.service.watching: Works again
status.service.slow: Slow
status.service.partial: Partly down
status.service.down: Down
status.planned: Planned work
status.none_planned: No work is planned.
status.before: Before
status.none_before: There is nothing to report.
status.observed_since: "Our records begin on {date}."

# The names in `public.services`. Add a line for each of yours.
status.name.Storage: Storage
status.name.Backups: Backups
status.name.Network: Network

# Maintenances and incidents
status.when: When
status.you_notice: You notice
status.timeline: What happened
status.add_to_calendar: Add to my calendar
status.eta.on_time: On time
status.eta.late: Late
status.eta.unknown: End unknown
status.ends: "Expected end: {time}."
status.ends_unknown: We do not know yet when it ends.
status.back_by: "We expect it to work again by {time}."

# Maintenances
status.work.title: Maintenance of one machine
status.work.urgent: Urgent work on one machine
status.step.announced: Announced
status.step.postponed: Postponed
status.step.moving: Moving servers
status.step.working: Technician at work
status.step.checking: Checking
status.step.done: Done
status.step.cancelled: Cancelled
status.work.announced: We plan work on one machine.
status.work.postponed: The work is postponed. We will announce a new date.
status.work.moving: We are moving servers to other machines.
status.work.working: A technician is working on one machine.
status.work.checking: We are checking the machine. Then its servers return.
status.work.done: The work is done.
status.work.cancelled: The work is cancelled.
status.work.moved: The work has a new date.
status.work.effect: The effect on servers has changed.
status.work.late: The work takes longer than planned.
status.harm.nothing: No server has to stop for it.
status.harm.restart: Some servers restart twice.
status.harm.off: Some servers are off during the work.
status.harmed.nothing: No server had to stop for it.
status.harmed.restart: Some servers restarted.
status.harmed.off: Some servers were off during the work.

# Incidents
status.incident.title: "Incident: {services}"
status.incident.investigating: Looking for the cause
status.incident.identified: Cause found
status.incident.monitoring: Watching
status.incident.resolved: Resolved
status.incident.postmortem: Post-mortem
status.incident.corrected: corrected
status.incident.withdrawn: Withdrawn
status.incident.mistake: This notice was published by mistake. We have withdrawn it.
status.incident.delayed: It takes longer than we expected.

# Prepared sentences, for `pitlane post --say NAME`
status.say.known: "We know of a problem that affects: {services}. We are looking for the cause."
status.say.found: We have found the cause and are working on it.
status.say.no-news: We are still working on it. There is nothing new yet.
status.say.watching: It works again. We are watching it closely.
status.say.resolved: The problem is solved. We are sorry for the trouble.
status.say.post-mortem: We have looked into what happened.

# Rolling updates: one maintenance for all machines
status.rolling.title: Software update of our machines
status.rolling.step: Updating
status.rolling.announced: We plan to update our machines, one at a time.
status.rolling.working: We are updating our machines, one at a time.
status.rolling.checking: The update is paused. The remaining machines follow later.
status.rolling.off: Some servers are off while their machine is updated.
status.rolling.none_planned: No further work is planned after this update.
