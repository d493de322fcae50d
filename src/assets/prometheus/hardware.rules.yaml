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
        #
        # A fan without a tachometer, as in an HPE ProLiant, has only a state, and an empty bay's is "off line" (1). So the
        # state counts only if the fan has run, is reported as present, or has raised this alert before. If no fan runs
        # and some are off line, the server is off.
        expr: |
          (
            ipmi_fan_speed_state > 0
            or (
              ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt|redund).*|fans"} > 0
              and on (instance, node, name) (
                min_over_time(ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt|redund).*|fans"}[7d]) == 0
                or label_replace(ipmi_sensor_state{type="Fan", name=~".+ Presence"} == 0, "name", "$1", "name", "(.+) Presence")
                or last_over_time(ALERTS{alertname="FanFailed"}[7d])
              )
              unless on (instance, node)
                min by (instance, node) (ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt|redund).*|fans"}) == 1
            )
          ) unless on (instance, node) ipmi_chassis_power_state == 0
          or node_hwmon_fan_alarm == 1 or idrac_sensors_fan_health > 0 or redfish_chassis_fan_health > 1
        for: 1m
        keep_firing_for: 10m
        labels: {alarm_class: fan, severity: warning}
        annotations: {summary: "fan {{ or $labels.name $labels.sensor $labels.fan }} of {{ or $labels.node $labels.instance }} is too slow or has stopped"}

      - alert: FanRedundancyLost
        # A fan that was pulled out may have no reading. This counts only if the server runs, has had redundancy, and
        # FanFailed names no fan of it.
        expr: |
          ipmi_sensor_state{type="Fan", name=~"(?i).*redund.*|fans"} > 0
          and on (instance, node, name) (
            min_over_time(ipmi_sensor_state{type="Fan", name=~"(?i).*redund.*|fans"}[7d]) == 0
            or last_over_time(ALERTS{alertname="FanRedundancyLost"}[7d])
          )
          and on (instance, node) (
            ipmi_fan_speed_rpm > 0 or ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt|redund).*|fans"} == 0
          )
          unless on (instance, node) ALERTS{alertname="FanFailed"}
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: fan, severity: warning}
        annotations: {summary: "the fans of {{ or $labels.node $labels.instance }} have lost their redundancy"}

      - alert: FanFlaps
        # The range keeps it firing, too: it ends at most 40 minutes after the last change. Switching the server off is no
        # change: its fans then have no reading (NaN), or stand still.
        expr: changes((ipmi_fan_speed_state >= 0 unless on (instance, node) ipmi_chassis_power_state == 0)[30m:15s]) > 3
        keep_firing_for: 10m
        labels: {alarm_class: fan, severity: warning}
        annotations: {summary: "fan {{ $labels.name }} of {{ or $labels.node $labels.instance }} changed its state {{ $value }} times"}

      - alert: TemperatureHigh
        # node_exporter divides the kernel's flag by 1,000, like a temperature.
        expr: ipmi_temperature_state > 0 or node_hwmon_temp_crit_alarm_celsius > 0 or redfish_chassis_temperature_sensor_health > 1
        for: 1m
        keep_firing_for: 5m
        labels: {alarm_class: temperature, severity: warning}
        annotations: {summary: "{{ or $labels.name $labels.sensor }} of {{ or $labels.node $labels.instance }} is too hot"}

      - alert: PowerSupplyFailed
        # Without a type the sensors of empty slots would be power supplies.
        expr: |
          ipmi_sensor_state{type="Power Supply", name!~"(?i).*redund.*|power supplies"} > 0
          or idrac_power_supply_health > 0 or redfish_chassis_power_powersupply_health > 1
        for: 1m
        keep_firing_for: 10m
        labels: {alarm_class: psu, severity: warning}
        annotations: {summary: "power supply {{ or $labels.name $labels.power_supply $labels.id }} of {{ or $labels.node $labels.instance }}"}

      - alert: PowerRedundancyLost
        # FreeIPMI calls a power supply that was pulled out nominal. This counts only if the server has had redundancy, and
        # PowerSupplyFailed names no power supply of it.
        expr: |
          ipmi_sensor_state{type="Power Supply", name=~"(?i).*redund.*|power supplies"} > 0
          and on (instance, node, name) (
            min_over_time(ipmi_sensor_state{type="Power Supply", name=~"(?i).*redund.*|power supplies"}[7d]) == 0
            or last_over_time(ALERTS{alertname="PowerRedundancyLost"}[7d])
          )
          unless on (instance, node) ALERTS{alertname="PowerSupplyFailed"}
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: psu, severity: warning}
        annotations: {summary: "the power supplies of {{ or $labels.node $labels.instance }} have lost their redundancy"}

      - alert: MemoryUncorrectable
        expr: node_edac_uncorrectable_errors_total > 0 or ipmi_sensor_state{type="Memory"} == 2 or idrac_memory_module_health == 2 or redfish_system_memory_health_state == 3
        labels: {alarm_class: ecc, severity: critical}
        annotations: {summary: "{{ or $labels.node $labels.instance }} lost data in memory"}

      - alert: MemoryCorrectable
        # Where the firmware handles memory errors, the kernel counts none, and only the BMC warns.
        expr: |
          increase(node_edac_correctable_errors_total[15m]) > 0
          or ipmi_sensor_state{type="Memory"} == 1 or idrac_memory_module_health == 1 or redfish_system_memory_health_state == 2
        keep_firing_for: 30m
        labels: {alarm_class: ecc, severity: warning}
        annotations: {summary: "{{ or $labels.node $labels.instance }} corrects memory errors"}

      - alert: DiskFailing
        # smartmon.py gives every directly attached disk the label disk="0", and has its path in `device`.
        expr: |
          label_replace(smartmon_device_smart_healthy{disk="0"} == 0, "disk", "$1", "device", "(.+)")
          or smartmon_device_smart_healthy{disk!="0"} == 0
          or smartctl_device_smart_status == 0 or idrac_storage_drive_health > 0 or redfish_system_storage_drive_health_state > 1
        for: 5m
        keep_firing_for: 30m
        labels: {alarm_class: disk, severity: warning}
        annotations: {summary: "disk {{ or $labels.disk $labels.device $labels.drive $labels.id }} of {{ or $labels.node $labels.instance }} fails SMART"}

      - alert: MirrorDegraded
        # A disk that was taken out is not "failed": it is missing.
        expr: node_md_disks_required - ignoring(state) node_md_disks{state="active"} > 0
        for: 5m
        labels: {alarm_class: raid, severity: warning}
        annotations: {summary: "{{ $labels.device }} of {{ or $labels.node $labels.instance }} lost a member"}

      - alert: PoolDegraded
        expr: node_zfs_zpool_state{state!="online"} == 1
        for: 5m
        labels: {alarm_class: zfs, severity: warning}
        annotations: {summary: "ZFS pool {{ $labels.zpool }} of {{ or $labels.node $labels.instance }} is {{ $labels.state }}"}

      - alert: StorageControllerBad
        expr: megaraid_healthy == 0 or idrac_storage_controller_health > 0 or redfish_system_storage_controller_health_state > 1
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: storage-controller, severity: critical}
        annotations: {summary: "storage controller of {{ or $labels.node $labels.instance }}"}

      - alert: BondDegraded
        expr: node_bonding_active < node_bonding_slaves
        for: 2m
        keep_firing_for: 10m
        labels: {alarm_class: nic, severity: warning}
        annotations: {summary: "{{ $labels.master }} of {{ or $labels.node $labels.instance }} lost a leg"}

      - alert: BmcSilent
        # A BMC slower than the scrape's limit gives no series at all: then only `up` says so.
        expr: up{job="ipmi"} == 0 or ipmi_up{collector="ipmi"} == 0
        for: 10m
        labels: {alarm_class: bmc, severity: warning}
        annotations: {summary: "the BMC of {{ or $labels.node $labels.instance }} does not answer"}

      - alert: NodeDown
        # prometheus-pve-exporter reports every node. The target's own label `node` is the node that was queried.
        expr: label_replace(max without (node) (pve_up{id=~"node/.+"} == 0), "node", "$1", "id", "node/(.+)")
        for: 2m
        labels: {alarm_class: node-down, severity: critical}
        annotations: {summary: "{{ $labels.id }} is gone"}
