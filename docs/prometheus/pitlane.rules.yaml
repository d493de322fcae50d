# Alert rules about pitlane itself. `pitlane` has to be in the name of the job that reads its metrics. These alerts are for
# people and carry no alarm_class: pitlane cannot repair itself.
groups:
  - name: pitlane
    rules:
      - alert: PitlaneDown
        expr: up{job=~".*pitlane.*"} == 0 or absent(up{job=~".*pitlane.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane{{ with $labels.instance }} at {{ . }}{{ end }} does not answer Prometheus"
          action: >-
            Look at systemctl status pitlane and journalctl -u pitlane, and start it again. If it cannot start, pitlane owed on its machine
            prints the commands that give back what it holds.

      - alert: PitlaneStandsStill
        # An instance that waits for another one has no turns.
        expr: time() - pitlane_last_turn_timestamp_seconds > 300 and pitlane_leads == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "pitlane{{ with $labels.cluster }} of {{ . }}{{ end }} has not finished a turn for five minutes"
          action: "pitlane status says why the last turn failed. Most often the disk of its state directory is full."

      - alert: PitlaneBlind
        expr: pitlane_blind == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane cannot see the cluster{{ with $labels.cluster }} {{ . }}{{ end }}, and touches nothing"
          action: "See that the members answer on port 8006 and that the token is valid. pitlane status names the reason."

      - alert: PitlaneSourceFails
        # Asked for, and without one good answer in all that time.
        expr: >-
          sum without (outcome) (increase(pitlane_looks_total{source!="cluster",outcome!~"ok|not_configured|not_yet"}[15m])) > 0
          unless sum without (outcome) (increase(pitlane_looks_total{outcome="ok"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "pitlane gets no answer about {{ $labels.source }}; no drain begins that needs it"
          action: >-
            ceph: look at the monitors and pitlane's key. hand: look at the SSH key and the helper on the members. alarms: look at
            Alertmanager. ha: look at the members. pitlane check NODE names the reason.

      - alert: PitlaneNobodyLeads
        # The name of the instance and of its pod is all in which several instances differ.
        expr: max without (instance, pod) (pitlane_leads) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no instance of pitlane looks after the cluster{{ with $labels.cluster }} {{ . }}{{ end }}"
          action: >-
            pitlane status says why, in a fleet pitlane clusters. With several instances look at their database first.

      - alert: PitlaneOwedTooLong
        expr: pitlane_owed_overdue > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "pitlane holds noout or HA maintenance for longer than the policy's time box"
          action: >-
            pitlane owed names the node, and the commands that give everything back. Ask the technician; if the work is over, pitlane done
            CASE, and if it does not happen, pitlane abort CASE.

      - alert: PitlaneWaitsForPerson
        # A turn in which something else was in the way, or another instance took over, does not begin the time anew.
        expr: max_over_time(pitlane_person_needed[15m]) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has waited for a person for four hours"
          action: "pitlane status says what is missing, and the command for it: most often an approval."

      - alert: PitlaneAlertsUnplaced
        # Those that are unseen are placed when the cluster can be seen.
        expr: pitlane_unplaced_alerts{why!="unseen"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} alerts reach pitlane and lead to nothing ({{ $labels.why }})"
          action: >-
            pitlane status lists them. no_node: give the target the label node, or fill mapping in pitlane.yaml. no_policy: set alarm_class
            in the alert's rule, or do not route the alert to pitlane. conflict: its labels name two nodes.

      - alert: PitlaneReloadRefused
        expr: pitlane_config_last_reload_successful == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "pitlane refused its changed configuration, and goes on with the earlier one"
          action: "pitlane config check names every mistake with its line. Correct them, then pitlane reload."

      - alert: PitlaneBackupOld
        # Only where store.backup is set. Two days: one copy may fail.
        expr: time() - pitlane_store_last_backup_timestamp_seconds > 172800
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "pitlane's store was not copied for two days"
          action: >-
            See that the directory in store.backup can be written and has room; the log names the error. pitlane store backup FILE makes
            a copy at once.

      - alert: PitlaneCertificatePinEnds
        # Only with proxmox.fingerprints. Proxmox renews a certificate from ACME 30 days before it expires.
        expr: pitlane_pinned_certificate_expiry_timestamp_seconds - time() < 45 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the pinned certificate of {{ $labels.node }} is renewed soon, or was; pitlane cannot ask that member afterwards"
          action: "pitlane status has the date, or the new fingerprint. Trust the certificate's authority, or pin the new one."

      - alert: PitlaneCannotNotify
        expr: pitlane_channels_silent > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane cannot deliver its notices through {{ $value }} of its channels"
          action: "pitlane config check --send tries every channel and says what is wrong with it."

      # pitlane pages a new red card itself. This is for those that stay.
      - alert: PitlaneRedCards
        expr: max_over_time(pitlane_recovery_cards{colour="red"}[15m]) > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} guests would come back late, or not at all, if their node died"
          action: "pitlane recovery names each guest and what to do."

      - alert: PitlaneCardsOld
        expr: time() - pitlane_recovery_read_timestamp_seconds > 2 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "pitlane has not read backups and replication for two hours"
          action: "pitlane status and the log say what cannot be read."
