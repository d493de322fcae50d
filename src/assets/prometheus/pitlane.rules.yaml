# Alert rules about pitlane itself. `pitlane` has to be in the name of the job that reads its metrics. These alerts are for
# people, and only the drill's has an alarm_class: pitlane cannot repair itself. The annotation `manual` names the page to read.
groups:
  - name: pitlane
    rules:
      - alert: PitlaneDown
        expr: up{job=~".*pitlane.*"} == 0 or absent(up{job=~".*pitlane.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane{{ with $labels.instance }} at {{ . }}{{ end }} does not answer Prometheus"
          manual: docs/how-to/troubleshooting.md#pitlane-is-gone
          action: >-
            Check systemctl status pitlane and journalctl -u pitlane, and start it again. If it cannot start, pitlane owed on its host
            prints the commands that undo its changes.

      - alert: PitlaneStandsStill
        # A standby instance does not poll.
        expr: time() - pitlane_last_turn_timestamp_seconds > 300 and pitlane_leads == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "pitlane{{ with $labels.cluster }} of {{ . }}{{ end }} has not finished a poll cycle for five minutes"
          manual: docs/how-to/troubleshooting.md#the-disk-is-full-or-cannot-be-written
          action: "pitlane status says why the last one failed. Most often the disk of its state directory is full."

      - alert: PitlaneBlind
        expr: pitlane_blind == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane cannot read the cluster{{ with $labels.cluster }} {{ . }}{{ end }}, and changes nothing"
          manual: docs/how-to/troubleshooting.md
          action: "Check that the nodes answer on port 8006 and that the token is valid. pitlane status names the reason."

      - alert: PitlaneSourceFails
        # The source was polled, and never answered in that time.
        expr: >-
          sum without (outcome) (increase(pitlane_looks_total{source!="cluster",outcome!~"ok|not_configured|not_yet"}[15m])) > 0
          unless sum without (outcome) (increase(pitlane_looks_total{outcome="ok"}[15m])) > 0
          unless ignoring (source) pitlane_cluster_stopped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "pitlane gets no answer about {{ $labels.source }}; no drain begins that needs it"
          manual: docs/how-to/troubleshooting.md
          action: >-
            ceph: check the monitors and pitlane's key. hand: check the SSH key and the helper on the nodes. alarms: check
            Alertmanager. ha: check the nodes. pitlane check NODE names the reason.

      - alert: PitlaneNobodyLeads
        # Instances differ only in the labels instance and pod.
        expr: max without (instance, pod) (pitlane_leads) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no instance of pitlane is the leader for the cluster{{ with $labels.cluster }} {{ . }}{{ end }}"
          manual: docs/how-to/troubleshooting.md
          action: >-
            pitlane status says why, in a fleet pitlane clusters. With several instances check their database first.

      - alert: PitlaneOwedTooLong
        expr: pitlane_owed_overdue > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "pitlane holds noout or HA maintenance for longer than the policy's time limit"
          manual: docs/how-to/troubleshooting.md#noout-is-left-behind
          action: >-
            pitlane owed names the node, and the commands that undo the changes. If the work is over, pitlane done
            CASE, and if it does not happen, pitlane cancel CASE.

      - alert: PitlaneWaitsForPerson
        # A brief other blocker, or a failover, does not restart the four hours.
        expr: max_over_time(pitlane_person_needed[15m]) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has waited for a person for four hours"
          manual: docs/how-to/troubleshooting.md
          action: "pitlane status says what is missing, and the command for it: most often an approval."

      - alert: PitlanePaused
        # A failover does not restart the four hours.
        expr: max without (instance, pod) (max_over_time(pitlane_paused[5m])) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "pitlane{{ with $labels.cluster }} of {{ . }}{{ end }} has been paused for four hours, and drains no node"
          manual: docs/how-to/drain-a-node.md#pause-everything
          action: "pitlane status says who paused it and why. pitlane resume ends the pause; a kill file has to be removed."

      - alert: PitlaneDrill
        # It has the labels of FanFailed, so that it takes the same routes. Keep its alertname, by which pitlane knows that it is
        # no fault.
        expr: max without (instance, pod) (pitlane_drill) > 0
        labels: {alarm_class: fan, severity: warning, node: "{{ $labels.drill_node }}", name: TEST}
        annotations:
          summary: "TEST: a drill for {{ $labels.drill_node }}; nothing is wrong"
          manual: docs/start/put-into-service.md
          action: "There is nothing to do. The alert ends by itself."

      - alert: PitlaneAlertsUnplaced
        # Alerts with why="unseen" are assigned once the cluster can be read.
        expr: pitlane_unplaced_alerts{why!="unseen"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} alerts reach pitlane but match no node or policy ({{ $labels.why }})"
          manual: docs/how-to/troubleshooting.md
          action: >-
            pitlane status lists them. no_node: give the target the label node, or fill mapping in pitlane.yaml. no_policy: set alarm_class
            in the alert's rule, or do not route the alert to pitlane. conflict: its labels name two nodes.

      - alert: PitlaneReloadRefused
        expr: pitlane_config_last_reload_successful == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "pitlane refused its changed configuration, and keeps using the previous one"
          manual: docs/how-to/troubleshooting.md
          action: "pitlane config check names every mistake with its line. Correct them, then pitlane reload."

      - alert: PitlaneBackupOld
        # Only where store.backup is set. Two days: one copy may fail.
        expr: time() - pitlane_store_last_backup_timestamp_seconds > 172800
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "pitlane's store was not backed up for two days"
          manual: docs/how-to/troubleshooting.md#the-store-is-not-backed-up
          action: >-
            Check that the directory in store.backup can be written and has room; the log names the error. pitlane store backup FILE makes
            a copy at once.

      - alert: PitlaneCertificatePinEnds
        # Only with proxmox.fingerprints. Proxmox renews a certificate from ACME 30 days before it expires.
        expr: pitlane_pinned_certificate_expiry_timestamp_seconds - time() < 45 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the pinned certificate of {{ $labels.node }} is renewed soon, or was; pitlane cannot query that node afterwards"
          manual: docs/how-to/troubleshooting.md
          action: "pitlane status has the date, or the new fingerprint. Trust the certificate's authority, or pin the new one."

      - alert: PitlaneTokenExpires
        # Only if the API token or its user has an end. pitlane's own warning begins at the same time.
        expr: pitlane_proxmox_token_expiry_timestamp_seconds - time() < 21 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the Proxmox API token {{ $labels.token }} expires soon, or has expired; pitlane cannot read the cluster without it"
          manual: docs/reference/permissions.md#renew-the-token
          action: "pitlane status has the date, and the command that extends the token."

      - alert: PitlaneHardwareUnwatched
        # Only with the built-in monitor. A node in maintenance may be switched off.
        expr: min without (source) (pitlane_monitor_source_up) == 0 unless pitlane_node_maintenance
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "pitlane cannot read all the hardware of {{ $labels.node }}, so a fault may go unnoticed"
          manual: docs/how-to/troubleshooting.md#hardware-is-not-watched
          action: "pitlane hardware names the source that does not answer, and what to do."

      - alert: PitlaneRebootOverdue
        # A monthly rolling update does not reach this age.
        expr: time() - pitlane_patch_reboot_due_timestamp_seconds > 35 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has needed a reboot for more than 35 days"
          manual: docs/how-to/rolling-updates.md#see-what-needs-an-update
          action: "pitlane patches says why. A rolling update reboots the node without stopping its VMs."

      - alert: PitlaneCannotNotify
        expr: pitlane_channels_silent > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "pitlane cannot deliver its notifications through {{ $value }} of its channels"
          manual: docs/how-to/troubleshooting.md
          action: "pitlane config check --send tries every channel and says what is wrong with it."

      # pitlane itself notifies when a recovery status turns red. This rule is for those that stay red.
      - alert: PitlaneRedCards
        expr: max_over_time(pitlane_recovery_cards{colour="red"}[15m]) > 0 unless ignoring (colour) pitlane_cluster_stopped == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} guests would come back late, or not at all, if their node failed"
          manual: docs/how-to/recovery-readiness.md
          action: "pitlane recovery names each guest and what to do."

      - alert: PitlaneCardsOld
        expr: time() - pitlane_recovery_read_timestamp_seconds > 2 * 3600 unless pitlane_cluster_stopped == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "pitlane has not read backups and replication for two hours"
          manual: docs/how-to/troubleshooting.md
          action: "pitlane status and the log say what cannot be read."

      - alert: PitlaneRestoreTestsOverdue
        expr: max_over_time(pitlane_restore_tests_overdue[15m]) > 0 unless pitlane_cluster_stopped == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The restore tests of {{ $value }} guests are overdue"
          manual: docs/how-to/recovery-readiness.md
          action: "pitlane recovery says why the tests wait. Raise the daily budget in recovery.tests if it is too small."

      - alert: PitlaneTestCopyLeft
        expr: pitlane_restore_test_copies{state="awaiting-removal"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The copy of a restore test has not been removed for an hour"
          manual: docs/how-to/recovery-readiness.md
          action: "pitlane recovery names the copy and the cause. pitlane owed prints the commands that remove it."

      # pitlane itself pages for an outage and for a guest whose recovery fails. This rule is for those that nobody takes up.
      - alert: PitlaneRecoveryStalled
        expr: sum without (stage) (pitlane_recovery_guests{stage=~"waiting|failed"}) > 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} guests are down and wait for an approval or an operator"
          manual: docs/how-to/disaster-recovery.md
          action: "pitlane recovery names the node, and pitlane recovery NODE the next step. Skip a guest that may stay down."
