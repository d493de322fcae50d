# Alertmanager beside pitlane: pitlane gets the hardware alerts, people get everything as before, and nobody is
# notified of what a maintenance raises by itself. Replace the receiver "people" by yours.
route:
  receiver: people
  routes:
    # These only inhibit others. Without a route of their own they reach people at each drain.
    - matchers: ['alertname=~"NodeInMaintenance|CephInMaintenance|CephHealthInMaintenance"']
      receiver: nobody
    - matchers: ['alarm_class=~".+"']
      receiver: pitlane
      group_by: [node, alarm_class]
      group_wait: 10s
      group_interval: 1m
      continue: true
    # An alert that a route above took does not reach the top receiver; this route brings it there.
    - receiver: people

receivers:
  - name: people
  - name: nobody
  - name: pitlane
    webhook_configs:
      - url: http://127.0.0.1:9690/alerts/alertmanager
        send_resolved: true
        max_alerts: 0
        http_config:
          authorization: {type: Bearer, credentials_file: /etc/prometheus/pitlane-alerts}

inhibit_rules:
  # What a node raises that is switched off or unplugged. Add the names of your own such alerts to both lists.
  - source_matchers: ['alertname="NodeInMaintenance"', 'cluster=""']
    target_matchers: ['alertname=~"NodeDown|TargetDown|InstanceDown|BmcSilent|CephMgrPrometheusModuleInactive"']
    equal: [node]
  # Where clusters have names, only that cluster's node is meant.
  - source_matchers: ['alertname="NodeInMaintenance"']
    target_matchers: ['alertname=~"NodeDown|TargetDown|InstanceDown|BmcSilent|CephMgrPrometheusModuleInactive"']
    equal: [cluster, node]
  # Ceph's own rules (ceph-mixin). They name no host, and notify as soon as a daemon of another node is down, too.
  - source_matchers: ['alertname="CephInMaintenance"']
    target_matchers: ['alertname=~"CephOSDHostDown|CephOSDDown|CephOSDDownHigh|CephMonDown|CephMonDownQuorumAtRisk|CephPGsUnclean"']
    equal: [cluster]
  - source_matchers: ['alertname="CephHealthInMaintenance"']
    target_matchers: ['alertname="CephHealthWarning"']
    equal: [cluster]
