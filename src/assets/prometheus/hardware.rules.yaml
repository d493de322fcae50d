# Alert rules that match the shipped policies. Copy what your exporters have. Each target carries the label `node` with the
# node's name (static_configs labels, or relabelling): `instance` of an IPMI or Redfish target is a BMC.
#
# keep_firing_for (Prometheus 2.42 and later) makes one steady alert of a part that comes and goes; the flap rules count
# what Alertmanager hides between two of its deliveries.
groups:
  - name: pitlane-hardware
    rules:
      - alert: FanFailed
        # FreeIPMI calls a fan below its non-critical limit nominal (0); 2 is critical.
        expr: ipmi_fan_speed_state > 0 or node_hwmon_fan_alarm == 1 or idrac_sensors_fan_health > 0 or redfish_chassis_fan_health > 1
        for: 1m
        keep_firing_for: 10m
        labels: {alarm_class: fan, severity: warning}
        annotations: {summary: "fan {{ or $labels.name $labels.sensor $labels.fan }} of {{ $labels.node }} is too slow or has stopped"}

      - alert: FanFlaps
        # The range keeps it firing, too: it ends at most 40 minutes after the last change.
        expr: changes(ipmi_fan_speed_state[30m]) > 3
        keep_firing_for: 10m
        labels: {alarm_class: fan, severity: warning}
        annotations: {summary: "fan {{ $labels.name }} of {{ $labels.node }} changed its state {{ $value }} times"}

      - alert: TemperatureHigh
        expr: ipmi_temperature_state > 0 or node_hwmon_temp_crit_alarm_celsius == 1 or redfish_chassis_temperature_sensor_health > 1
        for: 1m
        keep_firing_for: 5m
        labels: {alarm_class: temperature, severity: warning}
        annotations: {summary: "{{ or $labels.name $labels.sensor }} of {{ $labels.node }} is too hot"}

      - alert: PowerSupplyFailed
        # Without a type the sensors of empty slots would be power supplies.
        expr: ipmi_sensor_state{type="Power Supply"} > 0 or idrac_power_supply_health > 0 or redfish_chassis_power_powersupply_health > 1
        for: 1m
        keep_firing_for: 10m
        labels: {alarm_class: psu, severity: warning}
        annotations: {summary: "power supply {{ or $labels.name $labels.power_supply $labels.id }} of {{ $labels.node }}"}

      - alert: MemoryUncorrectable
        expr: node_edac_uncorrectable_errors_total > 0 or ipmi_sensor_state{type="Memory"} == 2 or idrac_memory_module_health == 2 or redfish_system_memory_health_state == 3
        labels: {alarm_class: ecc, severity: critical}
        annotations: {summary: "{{ $labels.node }} lost data in memory"}

      - alert: MemoryCorrectable
        expr: increase(node_edac_correctable_errors_total[15m]) > 0
        keep_firing_for: 30m
        labels: {alarm_class: ecc, severity: warning}
        annotations: {summary: "{{ $labels.node }} corrects memory errors"}

      - alert: DiskFailing
        expr: smartmon_device_smart_healthy == 0 or smartctl_device_smart_status == 0 or idrac_storage_drive_health > 0 or redfish_system_storage_drive_health_state > 1
        for: 5m
        keep_firing_for: 30m
        labels: {alarm_class: disk, severity: warning}
        annotations: {summary: "disk {{ or $labels.disk $labels.device $labels.drive $labels.id }} of {{ $labels.node }} fails SMART"}

      - alert: MirrorDegraded
        # A disk that was taken out is not "failed": it is missing.
        expr: node_md_disks_required - ignoring(state) node_md_disks{state="active"} > 0
        for: 5m
        labels: {alarm_class: raid, severity: warning}
        annotations: {summary: "{{ $labels.device }} of {{ $labels.node }} lost a member"}

      - alert: PoolDegraded
        expr: node_zfs_zpool_state{state!="online"} == 1
        for: 5m
        labels: {alarm_class: zfs, severity: warning}
        annotations: {summary: "ZFS pool {{ $labels.zpool }} of {{ $labels.node }} is {{ $labels.state }}"}

      - alert: StorageControllerBad
        expr: megaraid_healthy == 0 or idrac_storage_controller_health > 0 or redfish_system_storage_controller_health_state > 1
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: storage-controller, severity: critical}
        annotations: {summary: "storage controller of {{ $labels.node }}"}

      - alert: BondDegraded
        expr: node_bonding_active < node_bonding_slaves
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: nic, severity: warning}
        annotations: {summary: "{{ $labels.master }} of {{ $labels.node }} lost a leg"}

      - alert: BmcSilent
        # A BMC slower than the scrape's limit gives no series at all: then only `up` says so.
        expr: up{job="ipmi"} == 0 or ipmi_up{collector="ipmi"} == 0
        for: 10m
        labels: {alarm_class: bmc, severity: warning}
        annotations: {summary: "the BMC of {{ $labels.node }} does not answer"}

      - alert: NodeDown
        # prometheus-pve-exporter reports every node. The target's own label `node` is the node that was queried.
        expr: label_replace(max without (node) (pve_up{id=~"node/.+"} == 0), "node", "$1", "id", "node/(.+)")
        for: 2m
        labels: {alarm_class: node-down, severity: critical}
        annotations: {summary: "{{ $labels.id }} is gone"}
