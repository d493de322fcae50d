# The texts of the status page in German. To change one, put its line into a file of this name in the directory `public.texts`.

# Dates and durations
time.weekdays: Montag, Dienstag, Mittwoch, Donnerstag, Freitag, Samstag, Sonntag
time.months: Januar, Februar, März, April, Mai, Juni, Juli, August, September, Oktober, November, Dezember
time.date: "{weekday}, {day}. {month} {year}"
time.month: "{month} {year}"
time.moment: "{date}, {time}"
time.within_a_day: "{date}, {from} bis {to}"
time.over_days: "{from} bis {to}"
time.days: "{n} Tage"
time.hours: "{n} Std."
time.minutes: "{n} Min."
time.seconds: "{n} Sek."

# Around every page
status.language: Deutsch
status.skip: Zum Inhalt springen
status.status: Status
status.history: Verlauf
status.help: "Hilfe: {contact}"
status.zone: "Zeitzone: {zone}"
status.feed: Feed
status.calendar: Kalender
status.copy: Unsere Notfallseite
status.missing: Diese Seite gibt es nicht
status.unavailable: Diese Seite ist nicht verfügbar. Versuchen Sie es in einer Minute erneut.

# The first page
status.all.works: Alles funktioniert
status.all.maintenance: Eine Wartung unterbricht einige Server
status.all.watching: Es funktioniert wieder. Wir beobachten es.
status.all.slow: Einige Dienste sind langsam
status.all.partial: Einige Dienste funktionieren nicht
status.all.down: Wir haben einen großen Ausfall
status.updated: "Stand: {time}."
status.hourly: Diese Seite wird mindestens stündlich erneuert.
status.next: "Nächste Meldung bis {time}."
status.next_late: "Die bis {time} versprochene Meldung ist überfällig."
status.lead: "Schichtleitung: {name}"
status.services: Dienste
status.servers: Virtuelle Server
status.last_days: "die letzten {n} Tage"
status.days_good: Keine Störung gemeldet
status.days_bad: "Störungen: {days}"
status.days_off: "Einige Server waren aus oder wurden neu gestartet: {days}"
status.days_unknown: "Tage ohne Daten: {n}"
status.legend.incident: Störung
status.legend.off: Einige Server waren aus oder wurden neu gestartet
status.legend.unknown: Keine Daten
status.service.works: Funktioniert
status.service.maintenance: Wartung
status.service.watching: Funktioniert wieder
status.service.slow: Langsam
status.service.partial: Teilweise ausgefallen
status.service.down: Ausgefallen
status.planned: Geplante Arbeiten
status.none_planned: Es sind keine Arbeiten geplant.
status.before: Zuvor
status.none_before: Es gibt nichts zu berichten.
status.observed_since: "Unsere Aufzeichnungen beginnen am {date}."

# The names in `public.services`. Add a line for each of yours.
status.name.Storage: Speicher
status.name.Backups: Sicherungen
status.name.Network: Netzwerk

# Maintenances and incidents
status.when: Wann
status.you_notice: Auswirkung
status.timeline: Was geschah
status.add_to_calendar: In meinen Kalender eintragen
status.eta.on_time: Im Zeitplan
status.eta.late: Verspätet
status.eta.unknown: Ende unbekannt
status.ends: "Voraussichtliches Ende: {time}."
status.ends_unknown: Wir wissen noch nicht, wie lange es dauert.
status.back_by: "Wir erwarten, dass es bis {time} wieder funktioniert."

# Maintenances
status.work.title: Wartung einer Maschine
status.work.urgent: Dringende Arbeit an einer Maschine
status.step.announced: Angekündigt
status.step.postponed: Verschoben
status.step.moving: Server ziehen um
status.step.working: Techniker arbeitet
status.step.checking: Prüfung
status.step.done: Fertig
status.step.cancelled: Abgesagt
status.work.announced: Wir planen Arbeiten an einer Maschine.
status.work.postponed: Die Arbeiten sind verschoben. Wir kündigen einen neuen Termin an.
status.work.moving: Wir ziehen Server auf andere Maschinen um.
status.work.working: Ein Techniker arbeitet an einer Maschine.
status.work.checking: Wir prüfen die Maschine. Danach kehren ihre Server zurück.
status.work.done: Die Arbeiten sind abgeschlossen.
status.work.cancelled: Die Arbeiten sind abgesagt.
status.work.moved: Die Arbeiten haben einen neuen Termin.
status.work.effect: Die Auswirkung auf die Server hat sich geändert.
status.work.late: Die Arbeiten dauern länger als geplant.
status.harm.nothing: Kein Server muss dafür anhalten.
status.harm.restart: Einige Server starten zweimal neu.
status.harm.off: Einige Server sind während der Arbeiten aus.
status.harmed.nothing: Kein Server musste dafür anhalten.
status.harmed.restart: Einige Server wurden neu gestartet.
status.harmed.off: Einige Server waren während der Arbeiten aus.

# Incidents
status.incident.title: "Störung: {services}"
status.incident.investigating: Ursache wird gesucht
status.incident.identified: Ursache gefunden
status.incident.monitoring: Wird beobachtet
status.incident.resolved: Behoben
status.incident.postmortem: Abschlussbericht
status.incident.corrected: korrigiert
status.incident.withdrawn: Zurückgezogen
status.incident.mistake: Diese Meldung wurde irrtümlich veröffentlicht. Wir haben sie zurückgezogen.
status.incident.delayed: Es dauert länger als erwartet.

# Prepared sentences, for `pitlane post --say NAME`
status.say.known: "Wir wissen von einer Störung. Betroffen: {services}. Wir suchen die Ursache."
status.say.found: Wir haben die Ursache gefunden und arbeiten daran.
status.say.no-news: Wir arbeiten weiter daran. Es gibt noch nichts Neues.
status.say.watching: Es funktioniert wieder. Wir beobachten es genau.
status.say.resolved: Die Störung ist behoben. Wir bitten um Entschuldigung.
status.say.post-mortem: Wir haben untersucht, was geschehen ist.

# Rollierende Updates: eine Wartung für alle Maschinen
status.rolling.title: Software-Update unserer Maschinen
status.rolling.step: Update läuft
status.rolling.announced: Wir planen ein Update unserer Maschinen, eine nach der anderen.
status.rolling.working: Wir aktualisieren unsere Maschinen, eine nach der anderen.
status.rolling.checking: Das Update pausiert. Die übrigen Maschinen folgen später.
status.rolling.off: Einige Server sind aus, während ihre Maschine aktualisiert wird.
status.rolling.none_planned: Nach diesem Update sind keine weiteren Arbeiten geplant.
