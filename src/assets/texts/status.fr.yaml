# The texts of the status page in French. To change one, put its line into a file of this name in the directory `public.texts`.

# Dates and durations
time.weekdays: lundi, mardi, mercredi, jeudi, vendredi, samedi, dimanche
time.months: janvier, février, mars, avril, mai, juin, juillet, août, septembre, octobre, novembre, décembre
time.date: "{weekday} {day} {month} {year}"
time.month: "{month} {year}"
time.moment: "{date} à {time}"
time.within_a_day: "{date}, de {from} à {to}"
time.over_days: "du {from} au {to}"
time.days: "{n} jours"
time.hours: "{n} h"
time.minutes: "{n} min"
time.seconds: "{n} s"

# Around every page
status.language: Français
status.skip: Aller au contenu
status.status: État
status.history: Historique
status.help: "Aide : {contact}"
status.zone: "Fuseau horaire : {zone}"
status.feed: Flux
status.calendar: Calendrier
status.copy: Notre page de secours
status.missing: Cette page n’existe pas
status.unavailable: Cette page est indisponible. Réessayez dans une minute.

# The first page
status.all.works: Tout fonctionne
status.all.maintenance: Une maintenance interrompt certains serveurs
status.all.watching: Le service est rétabli et sous surveillance
status.all.slow: Certains services sont ralentis
status.all.partial: Certains services ne fonctionnent pas
status.all.down: Nous subissons une panne majeure
status.updated: "Mis à jour le {time}."
status.hourly: Cette page est actualisée au moins une fois par heure.
status.next: "Prochaines nouvelles d’ici {time}."
status.next_late: "Les nouvelles promises pour {time} sont en retard."
status.lead: "Responsable d’équipe : {name}"
status.services: Services
status.servers: Serveurs virtuels
status.last_days: "les {n} derniers jours"
status.days_good: Aucun incident signalé
status.days_bad: "Incidents : {days}"
status.days_off: "Certains serveurs étaient arrêtés ou ont redémarré : {days}"
status.days_unknown: "Jours sans données : {n}"
status.legend.incident: Incident
status.legend.off: Certains serveurs étaient arrêtés ou ont redémarré
status.legend.unknown: Aucune donnée
status.service.works: Fonctionne
status.service.maintenance: Maintenance
status.service.watching: Rétabli
status.service.slow: Ralenti
status.service.partial: Panne partielle
status.service.down: En panne
status.planned: Travaux prévus
status.none_planned: Aucune intervention n’est prévue.
status.before: Précédemment
status.none_before: Il n’y a rien à signaler.
status.observed_since: "Notre historique commence le {date}."

# The names in `public.services`. Add a line for each of yours.
status.name.Storage: Stockage
status.name.Backups: Sauvegardes
status.name.Network: Réseau

# Maintenances and incidents
status.when: Quand
status.you_notice: Effet pour vous
status.timeline: Déroulement
status.add_to_calendar: Ajouter à mon calendrier
status.eta.on_time: Dans les délais
status.eta.late: En retard
status.eta.unknown: Fin inconnue
status.ends: "Fin prévue : {time}."
status.ends_unknown: Nous ne connaissons pas encore l’heure de fin.
status.back_by: "Rétablissement prévu : {time}."

# Maintenances
status.work.title: Maintenance d’une machine
status.work.urgent: Intervention urgente sur une machine
status.step.announced: Annoncé
status.step.postponed: Reporté
status.step.moving: Déplacement des serveurs
status.step.working: Intervention en cours
status.step.checking: Vérification
status.step.done: Terminé
status.step.cancelled: Annulé
status.work.announced: Nous prévoyons une intervention sur une machine.
status.work.postponed: L’intervention est reportée. Nous annoncerons une nouvelle date.
status.work.moving: Nous déplaçons des serveurs vers d’autres machines.
status.work.working: Un technicien intervient sur une machine.
status.work.checking: Nous vérifions la machine. Ses serveurs reviendront ensuite.
status.work.done: L’intervention est terminée.
status.work.cancelled: L’intervention est annulée.
status.work.moved: L’intervention a une nouvelle date.
status.work.effect: L’effet sur les serveurs a changé.
status.work.late: L’intervention dure plus longtemps que prévu.
status.harm.nothing: Aucun serveur ne doit être arrêté pour cela.
status.harm.restart: Certains serveurs redémarrent deux fois.
status.harm.off: Certains serveurs sont arrêtés pendant l’intervention.
status.harmed.nothing: Aucun serveur n’a dû être arrêté.
status.harmed.restart: Certains serveurs ont redémarré.
status.harmed.off: Certains serveurs ont été arrêtés pendant l’intervention.

# Incidents
status.incident.title: "Incident : {services}"
status.incident.investigating: Recherche de la cause
status.incident.identified: Cause trouvée
status.incident.monitoring: Sous surveillance
status.incident.resolved: Résolu
status.incident.postmortem: Bilan
status.incident.corrected: corrigé
status.incident.withdrawn: Avis retiré
status.incident.mistake: Cet avis a été publié par erreur. Nous l’avons retiré.
status.incident.delayed: Cela prend plus de temps que prévu.

# Prepared sentences, for `pitlane post --say NAME`
status.say.known: "Nous avons connaissance d’un problème qui touche : {services}. Nous en cherchons la cause."
status.say.found: Nous avons trouvé la cause et y travaillons.
status.say.no-news: Nous y travaillons toujours. Il n’y a rien de nouveau pour l’instant.
status.say.watching: Le service est rétabli. Nous le surveillons de près.
status.say.resolved: Le problème est résolu. Nous vous prions de nous excuser.
status.say.post-mortem: Nous avons analysé ce qui s’est passé.

# Mises à jour progressives : une seule maintenance pour toutes les machines
status.rolling.title: Mise à jour logicielle de nos machines
status.rolling.step: Mise à jour en cours
status.rolling.announced: Nous prévoyons de mettre à jour nos machines, l’une après l’autre.
status.rolling.working: Nous mettons à jour nos machines, l’une après l’autre.
status.rolling.checking: La mise à jour est en pause. Les machines restantes suivront plus tard.
status.rolling.off: Certains serveurs sont arrêtés pendant la mise à jour de leur machine.
status.rolling.none_planned: Aucune autre intervention n’est prévue après cette mise à jour.
