# These alerts reach nobody. They inhibit the alerts that a maintenance raises by itself: see inhibit_rules in alertmanager.yaml.
groups:
  - name: pitlane-maintenance
    rules:
      - alert: NodeInMaintenance
        expr: pitlane_node_maintenance == 1
        labels: {severity: none}

      # Ceph's own alerts name no host, so the rest finds out whose daemons are down. It needs the metrics of Ceph's manager.
      - record: ceph_daemon:node
        expr: >-
          label_replace(group by (cluster, ceph_daemon, hostname) (ceph_osd_metadata or ceph_mon_metadata),
          "node", "$1", "hostname", "([^.]+).*")

      # In a fleet pitlane's metrics have the label `cluster`, and Ceph's need the same value.
      - record: ceph_daemon:in_maintenance
        expr: >-
          (ceph_daemon:node and on (node) pitlane_node_maintenance{cluster=""} == 1)
          or (ceph_daemon:node and on (cluster, node) pitlane_node_maintenance == 1)

      # A node with Ceph's daemons is in maintenance, and no OSD or monitor of another node is down.
      - alert: CephInMaintenance
        expr: >-
          group by (cluster) (ceph_daemon:in_maintenance)
          unless on (cluster) ((ceph_osd_up == 0 or ceph_mon_quorum_status == 0) unless on (cluster, ceph_daemon) ceph_daemon:in_maintenance)
        labels: {severity: none}

      # The same, and Ceph warns of nothing but what noout and a stopped host cause.
      - alert: CephHealthInMaintenance
        expr: >-
          group by (cluster) (ceph_daemon:in_maintenance) and on (cluster) ceph_health_detail
          unless on (cluster) ((ceph_osd_up == 0 or ceph_mon_quorum_status == 0) unless on (cluster, ceph_daemon) ceph_daemon:in_maintenance)
          unless on (cluster) ceph_health_detail{name!~"OSD_FLAGS|OSD_DOWN|OSD_HOST_DOWN|MON_DOWN|PG_DEGRADED"} == 1
        labels: {severity: none}
