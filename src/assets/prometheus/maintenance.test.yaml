# promtool test rules maintenance.test.yaml
rule_files: [maintenance.rules.yaml]
evaluation_interval: 1m
tests:
  - name: pve2 is switched off; at 10m a pool fills up, from 20m to 30m a monitor of pve3 is down, from 30m an OSD of pve3
    interval: 1m
    input_series:
      - {series: 'pitlane_node_maintenance{node="pve2"}', values: '1x40'}
      - {series: 'ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve2.example.org", node="pve1"}', values: '1x40'}
      - {series: 'ceph_osd_metadata{ceph_daemon="osd.3", hostname="pve3", node="pve1"}', values: '1x40'}
      - {series: 'ceph_mon_metadata{ceph_daemon="mon.pve2", hostname="pve2", node="pve1"}', values: '1x40'}
      - {series: 'ceph_osd_up{ceph_daemon="osd.2", node="pve1"}', values: '0x40'}
      - {series: 'ceph_osd_up{ceph_daemon="osd.3", node="pve1"}', values: '1x29 0x10'}
      - {series: 'ceph_mon_quorum_status{ceph_daemon="mon.pve2", node="pve1"}', values: '0x40'}
      - {series: 'ceph_mon_quorum_status{ceph_daemon="mon.pve3", node="pve1"}', values: '1x19 0x9 1x10'}
      - {series: 'ceph_health_detail{name="OSD_HOST_DOWN", node="pve1"}', values: '1x40'}
      - {series: 'ceph_health_detail{name="POOL_NEARFULL", node="pve1"}', values: '0x9 1x9 0x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CephInMaintenance, exp_alerts: [{exp_labels: {severity: none}}]}
      - {eval_time: 5m, alertname: CephHealthInMaintenance, exp_alerts: [{exp_labels: {severity: none}}]}
      - {eval_time: 15m, alertname: CephInMaintenance, exp_alerts: [{exp_labels: {severity: none}}]}
      - {eval_time: 15m, alertname: CephHealthInMaintenance, exp_alerts: []}
      - {eval_time: 25m, alertname: CephInMaintenance, exp_alerts: []}
      - {eval_time: 35m, alertname: CephInMaintenance, exp_alerts: []}
      - {eval_time: 35m, alertname: CephHealthInMaintenance, exp_alerts: []}

  - name: two clusters have a pve2, and one of them is in maintenance
    interval: 1m
    input_series:
      - {series: 'pitlane_node_maintenance{cluster="berlin", node="pve2"}', values: '1x10'}
      - {series: 'ceph_osd_metadata{cluster="berlin", ceph_daemon="osd.2", hostname="pve2"}', values: '1x10'}
      - {series: 'ceph_osd_metadata{cluster="paris", ceph_daemon="osd.2", hostname="pve2"}', values: '1x10'}
      - {series: 'ceph_osd_up{cluster="berlin", ceph_daemon="osd.2"}', values: '0x10'}
      - {series: 'ceph_osd_up{cluster="paris", ceph_daemon="osd.2"}', values: '0x10'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CephInMaintenance, exp_alerts: [{exp_labels: {cluster: berlin, severity: none}}]}
