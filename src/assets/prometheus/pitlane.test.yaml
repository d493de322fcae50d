# promtool test rules pitlane.test.yaml
rule_files: [pitlane.rules.yaml]
evaluation_interval: 1m
tests:
  # Two instances share a cluster; the second one waits, and takes over after two hours. A person is asked for an approval now and then,
  # the nodes are unreachable for three minutes, and an alert arrives in that time.
  - name: nothing is wrong
    interval: 1m
    input_series:
      - {series: 'up{job="pitlane", instance="a"}', values: '1x600'}
      - {series: 'up{job="pitlane", instance="b"}', values: '1x600'}
      - {series: 'pitlane_leads{job="pitlane", instance="a"}', values: '1x119 0x480'}
      - {series: 'pitlane_leads{job="pitlane", instance="b"}', values: '0x120 1x479'}
      - {series: 'pitlane_last_turn_timestamp_seconds{job="pitlane", instance="a"}', values: '0+60x119 7140x480'}
      - {series: 'pitlane_last_turn_timestamp_seconds{job="pitlane", instance="b"}', values: '0x120 7260+60x479'}
      - {series: 'pitlane_blind{job="pitlane", instance="a"}', values: '0x30 1x2 0x567'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", source="ceph", outcome="ok"}', values: '0+4x30 120x2 120+4x567'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", source="ceph", outcome="unreachable"}', values: '0x30 0+4x2 12x567'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", source="hand", outcome="not_configured"}', values: '0+4x600'}
      - {series: 'pitlane_owed_overdue{job="pitlane", instance="a"}', values: '0x600'}
      - {series: 'pitlane_person_needed{job="pitlane", instance="a", node="pve1"}', values: '1x180 _x120 1x180'}
      - {series: 'pitlane_unplaced_alerts{job="pitlane", instance="a", why="unseen"}', values: '3x600'}
      - {series: 'pitlane_unplaced_alerts{job="pitlane", instance="a", why="no_node"}', values: '0x600'}
      - {series: 'pitlane_config_last_reload_successful{job="pitlane", instance="a"}', values: '1x600'}
      - {series: 'pitlane_store_last_backup_timestamp_seconds{job="pitlane", instance="a"}', values: '0+60x600'}
      - {series: 'pitlane_pinned_certificate_expiry_timestamp_seconds{job="pitlane", instance="a", node="pve1"}', values: '4000000x600'}
      - {series: 'pitlane_proxmox_token_expiry_timestamp_seconds{job="pitlane", instance="a", token="pitlane@pve!ctl"}', values: '1900000x600'}
      - {series: 'pitlane_monitor_source_up{job="pitlane", instance="a", node="pve1", source="smart"}', values: '1x59 0x120 1x420'}
      - {series: 'pitlane_node_maintenance{job="pitlane", instance="a", node="pve1"}', values: '_x50 1x120 stale'}
      - {series: 'pitlane_channels_silent{job="pitlane", instance="a"}', values: '0x600'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[10h])
        eval_time: 10h
        exp_samples: []

  # The cluster is off for two days of power work.
  - name: the cluster is stopped
    interval: 1m
    input_series:
      - {series: 'up{job="pitlane", instance="a"}', values: '1x3000'}
      - {series: 'pitlane_cluster_stopped{job="pitlane", instance="a"}', values: '1x3000'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", source="ceph", outcome="unreachable"}', values: '0+4x3000'}
      - {series: 'pitlane_monitor_source_up{job="pitlane", instance="a", node="pve1", source="smart"}', values: '0x3000'}
      - {series: 'pitlane_node_maintenance{job="pitlane", instance="a", node="pve1"}', values: '1x3000'}
      - {series: 'pitlane_recovery_cards{job="pitlane", instance="a", colour="red"}', values: '3x3000'}
      - {series: 'pitlane_recovery_read_timestamp_seconds{job="pitlane", instance="a"}', values: '0x3000'}
      - {series: 'pitlane_restore_tests_overdue{job="pitlane", instance="a"}', values: '3x3000'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[48h])
        eval_time: 48h
        exp_samples: []

  # Every cluster of a fleet has a different problem, and is named after it.
  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'up{job="pitlane", instance="a"}', values: '1x3000'}
      - {series: 'up{job="pitlane", instance="dead"}', values: '0x3000'}
      - {series: 'pitlane_leads{job="pitlane", instance="a", cluster="still"}', values: '1x3000'}
      - {series: 'pitlane_last_turn_timestamp_seconds{job="pitlane", instance="a", cluster="still"}', values: '60x3000'}
      - {series: 'pitlane_blind{job="pitlane", instance="a", cluster="blind"}', values: '1x3000'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", cluster="ceph", source="ceph", outcome="ok"}', values: '7x3000'}
      - {series: 'pitlane_looks_total{job="pitlane", instance="a", cluster="ceph", source="ceph", outcome="refused"}', values: '0+4x3000'}
      - {series: 'pitlane_leads{job="pitlane", instance="a", cluster="alone"}', values: '0x3000'}
      - {series: 'pitlane_leads{job="pitlane", instance="b", cluster="alone"}', values: '0x3000'}
      - {series: 'pitlane_owed_overdue{job="pitlane", instance="a", cluster="owing"}', values: '2x3000'}
      - {series: 'pitlane_person_needed{job="pitlane", instance="a", cluster="asking", node="pve1"}', values: '1x100 _x9 1x2890'}
      - {series: 'pitlane_unplaced_alerts{job="pitlane", instance="a", cluster="astray", why="no_node"}', values: '3x3000'}
      - {series: 'pitlane_config_last_reload_successful{job="pitlane", instance="a"}', values: '0x3000'}
      - {series: 'pitlane_store_last_backup_timestamp_seconds{job="pitlane", instance="a", cluster="uncopied"}', values: '60x3000'}
      - {series: 'pitlane_pinned_certificate_expiry_timestamp_seconds{job="pitlane", instance="a", cluster="pinned", node="pve1"}', values: '4000000x3000'}
      - {series: 'pitlane_proxmox_token_expiry_timestamp_seconds{job="pitlane", instance="a", cluster="expiring", token="pitlane@pve!ctl"}', values: '1900000x3000'}
      - {series: 'pitlane_monitor_source_up{job="pitlane", instance="a", cluster="deaf", node="pve1", source="smart"}', values: '1x3000'}
      - {series: 'pitlane_monitor_source_up{job="pitlane", instance="a", cluster="deaf", node="pve1", source="bmc-summary"}', values: '0x3000'}
      - {series: 'pitlane_patch_reboot_due_timestamp_seconds{job="pitlane", instance="a", cluster="unbooted", node="pve1"}', values: '-2900000x3000'}
      - {series: 'pitlane_channels_silent{job="pitlane", instance="a", cluster="mute"}', values: '1x3000'}
      - {series: 'pitlane_recovery_cards{job="pitlane", instance="a", cluster="risky", colour="red"}', values: '2x3000'}
      - {series: 'pitlane_recovery_read_timestamp_seconds{job="pitlane", instance="a", cluster="unread"}', values: '60x3000'}
      - {series: 'pitlane_recovery_cards{job="pitlane", instance="a", cluster="unread", colour="yellow"}', values: '2x3000'}
      - {series: 'pitlane_restore_tests_overdue{job="pitlane", instance="a", cluster="untested"}', values: '5x3000'}
      - {series: 'pitlane_restore_test_copies{job="pitlane", instance="a", cluster="untested", state="testing"}', values: '1x3000'}
      - {series: 'pitlane_restore_test_copies{job="pitlane", instance="a", cluster="littered", state="awaiting-removal"}', values: '1x3000'}
      - {series: 'pitlane_recovery_guests{job="pitlane", instance="a", cluster="stalled", stage="failed"}', values: '1x3000'}
      - {series: 'pitlane_recovery_guests{job="pitlane", instance="a", cluster="restoring", stage="running"}', values: '1x3000'}
    promql_expr_test:
      # Nothing fires in the first minute.
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples: []
      - expr: sum by (alertname, cluster, instance, node, severity) (ALERTS{alertstate="firing"})
        eval_time: 50h
        exp_samples:
          - {value: 1, labels: '{alertname="PitlaneDown", instance="dead", severity="critical"}'}
          - {value: 1, labels: '{alertname="PitlaneStandsStill", cluster="still", instance="a", severity="critical"}'}
          - {value: 1, labels: '{alertname="PitlaneBlind", cluster="blind", instance="a", severity="critical"}'}
          - {value: 1, labels: '{alertname="PitlaneSourceFails", cluster="ceph", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneNobodyLeads", cluster="alone", severity="critical"}'}
          - {value: 1, labels: '{alertname="PitlaneOwedTooLong", cluster="owing", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneWaitsForPerson", cluster="asking", instance="a", node="pve1", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneAlertsUnplaced", cluster="astray", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneReloadRefused", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneBackupOld", cluster="uncopied", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneCertificatePinEnds", cluster="pinned", instance="a", node="pve1", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneTokenExpires", cluster="expiring", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneHardwareUnwatched", cluster="deaf", instance="a", node="pve1", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneRebootOverdue", cluster="unbooted", instance="a", node="pve1", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneCannotNotify", cluster="mute", instance="a", severity="critical"}'}
          - {value: 1, labels: '{alertname="PitlaneRedCards", cluster="risky", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneCardsOld", cluster="unread", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneRestoreTestsOverdue", cluster="untested", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneTestCopyLeft", cluster="littered", instance="a", severity="warning"}'}
          - {value: 1, labels: '{alertname="PitlaneRecoveryStalled", cluster="stalled", instance="a", severity="critical"}'}
    alert_rule_test:
      # Four hours, in spite of the ten minutes without a sample.
      - {alertname: PitlaneWaitsForPerson, eval_time: 3h, exp_alerts: []}

  # No job of that name: what is not there cannot say that it is down.
  - name: nobody reads its metrics
    interval: 1m
    input_series: [{series: 'up{job="node"}', values: '1x20'}]
    alert_rule_test:
      - alertname: PitlaneDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: pitlane does not answer Prometheus
              manual: docs/how-to/troubleshooting.md#pitlane-is-gone
              action: >-
                Check systemctl status pitlane and journalctl -u pitlane, and start it again. If it cannot start, pitlane owed on its
                host prints the commands that undo its changes.

  - name: a forgotten pause, and a drill on two instances
    interval: 1m
    input_series:
      - {series: 'pitlane_paused{instance="a"}', values: '1x300'}
      - {series: 'pitlane_drill{instance="a", node="pve1", drill="1f", drill_node="pve3"}', values: '1 2 stale'}
      - {series: 'pitlane_drill{instance="b", node="pve1", drill="1f", drill_node="pve3"}', values: '1 2 stale'}
    promql_expr_test:
      - expr: count by (node, name) (ALERTS{alertname="PitlaneDrill", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{node="pve3", name="TEST"}', value: 1}]
      - expr: ALERTS{alertname=~"PitlaneDrill|PitlanePaused", alertstate="firing"}
        eval_time: 3h
        exp_samples: []
      - expr: count(ALERTS{alertname="PitlanePaused", alertstate="firing"})
        eval_time: 5h
        exp_samples: [{labels: '{}', value: 1}]
