# promtool test rules hardware.test.yaml
rule_files: [hardware.rules.yaml]
evaluation_interval: 1m
tests:
  # Ten minutes of a fan that fails every second minute: one alert that stays, and the flap rule beside it.
  - interval: 1m
    input_series:
      - series: 'ipmi_fan_speed_state{node="pve2", name="FAN3", job="ipmi", instance="10.9.0.2:9290"}'
        values: '0 2 0 2 0 2 0 2 2 2 2 0 0 0'
    alert_rule_test:
      - alertname: FanFlaps
        eval_time: 6m
        exp_alerts:
          - exp_labels: {alarm_class: fan, severity: warning, node: pve2, name: FAN3, job: ipmi, instance: "10.9.0.2:9290"}
            exp_annotations: {summary: "fan FAN3 of pve2 changed its state 6 times"}
      - alertname: FanFailed
        # It was good again two minutes ago and is kept firing.
        eval_time: 13m
        exp_alerts:
          - exp_labels: {alarm_class: fan, severity: warning, node: pve2, name: FAN3, job: ipmi, instance: "10.9.0.2:9290"}
            exp_annotations: {summary: "fan FAN3 of pve2 is too slow or has stopped"}

  # A BMC that is slower than the scrape gives no ipmi_up at all.
  - interval: 1m
    input_series:
      - series: 'up{node="pve1", job="ipmi", instance="10.9.0.1:9290"}'
        values: '1 1 0x30'
      - series: 'ipmi_up{node="pve1", job="ipmi", collector="ipmi", instance="10.9.0.1:9290"}'
        values: '1 1 stale'
    alert_rule_test:
      - alertname: BmcSilent
        eval_time: 20m
        exp_alerts:
          - exp_labels: {alarm_class: bmc, severity: warning, node: pve1, job: ipmi, instance: "10.9.0.1:9290"}
            exp_annotations: {summary: "the BMC of pve1 does not answer"}

  # A disk taken out of a mirror, and a ZFS pool without one of its disks.
  - interval: 1m
    input_series:
      - {series: 'node_md_disks{node="pve1", device="md0", state="active"}', values: '1x20'}
      - {series: 'node_md_disks{node="pve1", device="md0", state="failed"}', values: '0x20'}
      - {series: 'node_md_disks_required{node="pve1", device="md0"}', values: '2x20'}
      - {series: 'node_zfs_zpool_state{node="pve1", zpool="rpool", state="online"}', values: '0x20'}
      - {series: 'node_zfs_zpool_state{node="pve1", zpool="rpool", state="degraded"}', values: '1x20'}
    alert_rule_test:
      - alertname: MirrorDegraded
        eval_time: 10m
        exp_alerts:
          - exp_labels: {alarm_class: raid, severity: warning, node: pve1, device: md0}
            exp_annotations: {summary: "md0 of pve1 lost a member"}
      - alertname: PoolDegraded
        eval_time: 10m
        exp_alerts:
          - exp_labels: {alarm_class: zfs, severity: warning, node: pve1, zpool: rpool, state: degraded}
            exp_annotations: {summary: "ZFS pool rpool of pve1 is degraded"}

  # Proxmox's exporter is asked on pve1, and reports that pve2 is gone.
  - interval: 1m
    input_series:
      - {series: 'pve_up{id="node/pve1", node="pve1"}', values: '1x10'}
      - {series: 'pve_up{id="node/pve2", node="pve1"}', values: '0x10'}
      - {series: 'pve_up{id="qemu/100", node="pve1"}', values: '0x10'}
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {alarm_class: node-down, severity: critical, node: pve2, id: node/pve2}
            exp_annotations: {summary: "node/pve2 is gone"}

  # A fan that flapped until it was replaced: 40 minutes later the alert is resolved.
  - interval: 1m
    input_series:
      - {series: 'ipmi_fan_speed_state{node="pve2", name="FAN3"}', values: '0 2 0 2 0 2 0 2 0 2 0x60'}
    alert_rule_test:
      - {alertname: FanFlaps, eval_time: 50m, exp_alerts: []}

  # A server is switched off twice. If FreeIPMI lists the sensors that have no reading, their state is NaN.
  - interval: 1m
    input_series:
      - {series: 'ipmi_fan_speed_state{node="pve2", name="FAN3"}', values: '0 0 NaN NaN 0 0 NaN NaN 0 0 0'}
    alert_rule_test:
      - {alertname: FanFlaps, eval_time: 10m, exp_alerts: []}

  # A target without the label `node` is named by its address.
  - interval: 1m
    input_series:
      - {series: 'ipmi_fan_speed_state{name="FAN2", instance="10.9.0.2"}', values: '2x5'}
    alert_rule_test:
      - alertname: FanFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {alarm_class: fan, severity: warning, name: FAN2, instance: 10.9.0.2}
            exp_annotations: {summary: "fan FAN2 of 10.9.0.2 is too slow or has stopped"}
