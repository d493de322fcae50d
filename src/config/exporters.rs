//! The labels and health metrics that common Prometheus exporters use for hardware parts.
//!
//! These are the defaults for policies that do not set their own: the labels that may name the broken part, and the
//! queries that prove the part healthy. Every query yields 1 for healthy and 0 for faulty.
//!
//! The last word in a query's selector, as in `{name}`, is the label that names the part. A selector that ends in
//! `{node}` covers all parts of the node instead. If the alert names a part, only a query that names the part can prove
//! it healthy. See `docs/integrations/alertmanager.md#exporters`.

use pitlane_model::rules::SensorQuery;

/// The labels and health queries for one class of hardware part.
struct PartClass {
    name: &'static str,
    /// Labels that may name the part; the first one present is used.
    labels: &'static [&'static str],
    queries: &'static [&'static str],
}

/// The labels and queries of every known class of part. In the queries, `>= 0` drops unavailable readings (NaN), which
/// would otherwise count as faulty.
const CLASSES: [PartClass; 10] = [
    // An HPE ProLiant reports a failure in the state `Fan 2`. Its `Fan 2 DutyCycle` and `Fan 2 Presence` read good while
    // the fan is dead, so they are left out.
    PartClass {
        name: "fan",
        labels: &["component", "name", "sensor", "fan"],
        queries: &[
            r#"(ipmi_fan_speed_state{name!~".+ DutyCycle", name} >= 0) == bool 0"#,
            r#"(ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt).*", name} >= 0) == bool 0"#,
            "node_hwmon_fan_alarm{sensor} == bool 0",
            "idrac_sensors_fan_health{name} == bool 0",
            "redfish_chassis_fan_health{fan} == bool 1",
        ],
    },
    PartClass {
        name: "temperature",
        labels: &["component", "name", "sensor", "chip"],
        queries: &[
            "(ipmi_temperature_state{name} >= 0) == bool 0",
            "node_hwmon_temp_crit_alarm_celsius{sensor} == bool 0",
            "redfish_chassis_temperature_sensor_health{sensor} == bool 1",
        ],
    },
    // These queries report a power supply as healthy even if it was pulled out. The machine's parts list is used to
    // check that it is present.
    PartClass {
        name: "psu",
        labels: &["component", "name", "power_supply", "id"],
        queries: &[
            r#"(ipmi_sensor_state{type="Power Supply", name} >= 0) == bool 0"#,
            "idrac_power_supply_health{id} == bool 0",
            "redfish_chassis_power_powersupply_health{power_supply} == bool 1",
        ],
    },
    // The kernel's counter includes all memory errors since boot. It can therefore prove a repair only after a reboot.
    PartClass {
        name: "ecc",
        labels: &["component", "dimm", "name", "memory", "id", "controller"],
        queries: &[
            r#"(ipmi_sensor_state{type="Memory", name} >= 0) == bool 0"#,
            "idrac_memory_module_health{id} == bool 0",
            "redfish_system_memory_health_state{memory} == bool 1",
            "node_edac_uncorrectable_errors_total{controller} == bool 0",
            r#"(ipmi_sensor_state{type="Memory", node} >= 0) == bool 0"#,
            "idrac_memory_module_health{node} == bool 0",
            "node_edac_uncorrectable_errors_total{node} == bool 0",
        ],
    },
    // The `increase` queries test whether the error count still grows. `increase` alone would keep its value for an
    // hour after the counter is gone, so it is multiplied by the counter. The product is absent if the counter is gone,
    // and 0 if a reboot has reset the counter.
    PartClass {
        name: "ecc-correctable",
        labels: &["component", "dimm", "name", "memory", "id", "controller"],
        queries: &[
            "(increase(node_edac_correctable_errors_total{controller}[1h]) * node_edac_correctable_errors_total{controller}) == bool 0",
            r#"(ipmi_sensor_state{type="Memory", name} >= 0) == bool 0"#,
            "idrac_memory_module_health{id} == bool 0",
            "redfish_system_memory_health_state{memory} == bool 1",
            "(increase(node_edac_correctable_errors_total{node}[1h]) * node_edac_correctable_errors_total{node}) == bool 0",
        ],
    },
    // Query all disks of the node, because a new disk often has another name. A disk that was removed but not replaced
    // is detected elsewhere. SMART and controller values come from text files that scripts write. Files older than two
    // hours are ignored, because the script may have stopped.
    PartClass {
        name: "disk",
        labels: &[
            "component",
            "ceph_daemon",
            "disk",
            "device",
            "drive",
            "serial_number",
            "serial",
            "name",
            "zpool",
            "id",
        ],
        queries: &[
            "(smartmon_device_smart_healthy{node} == bool 1) unless on (instance) (time() - node_textfile_mtime_seconds{file=~\".*smart.*\", node} > 7200)",
            "smartctl_device_smart_status{node} == bool 1",
            "idrac_storage_drive_health{node} == bool 0",
            "redfish_system_storage_drive_health_state{node} == bool 1",
            r#"node_md_disks{state="active", node} == bool ignoring(state) node_md_disks_required{node}"#,
            r#"node_zfs_zpool_state{state="online", node} == bool 1"#,
        ],
    },
    PartClass {
        name: "storage-controller",
        labels: &["component", "controller", "storage_controller", "storage_id", "id", "name"],
        queries: &[
            "(megaraid_healthy{controller} == bool 1) unless on (instance) (time() - node_textfile_mtime_seconds{file=~\".*(storcli|raid).*\", node} > 7200)",
            "idrac_storage_controller_health{storage_id} == bool 0",
            "redfish_system_storage_controller_health_state{storage_controller} == bool 1",
            "megaraid_healthy{node} == bool 1",
            "idrac_storage_controller_health{node} == bool 0",
        ],
    },
    // A disk that was removed from a mirror counts as missing, not as failed, so compare active with required disks.
    PartClass {
        name: "raid",
        labels: &["component", "device", "zpool", "name"],
        queries: &[
            r#"node_md_disks{state="active", device} == bool ignoring(state) node_md_disks_required{device}"#,
            r#"node_zfs_zpool_state{state="online", zpool} == bool 1"#,
        ],
    },
    // When a port drops off the bus, the kernel also removes it from its bond, so the bond looks complete. The active
    // ports are therefore compared with the largest bond size of the last week. `rate` keeps a value for a while after
    // its counter is gone; the `and` drops such values.
    PartClass {
        name: "nic",
        labels: &["component", "master", "device", "interface", "port", "network_port", "id", "name"],
        queries: &[
            "node_bonding_active{master} == bool max_over_time(node_bonding_slaves{master}[7d])",
            "node_network_carrier{device} == bool 1",
            "(rate(node_network_receive_errs_total{device}[10m]) < bool 0.01) and node_network_receive_errs_total{device}",
            "idrac_network_port_health{id} == bool 0",
            "redfish_chassis_network_port_health_state{network_port} == bool 1",
            "node_bonding_active{node} == bool max_over_time(node_bonding_slaves{node}[7d])",
            r#"(rate(node_network_receive_errs_total{device!="lo", node}[10m]) < bool 0.01) and node_network_receive_errs_total{device!="lo", node}"#,
        ],
    },
    PartClass { name: "cpu", labels: &["component", "name", "id"], queries: &["idrac_cpu_health{id} == bool 0"] },
];

fn find_part_class(class_name: &str) -> Option<&'static PartClass> {
    CLASSES.iter().find(|class| class.name == class_name)
}

/// The labels that may name a part of this class, in order of preference.
pub fn alert_labels_naming_component(class_name: &str) -> Option<&'static [&'static str]> {
    find_part_class(class_name).map(|class| class.labels)
}

/// The queries that show whether a part of this class is healthy.
pub(crate) fn part_health_promql_queries(class_name: &str) -> Vec<String> {
    find_part_class(class_name)
        .into_iter()
        .flat_map(|class| class.queries)
        .map(|query| add_placeholders_to_promql_selectors(query))
        .collect()
}

/// Expands `{type="Memory", name}` to `{type="Memory", node="{{ node }}", name="{{ component }}"}`.
fn add_placeholders_to_promql_selectors(query: &str) -> String {
    let mut text = String::new();
    for piece in query.split_inclusive('}') {
        let Some((before, selector)) = piece.strip_suffix('}').and_then(|piece| piece.rsplit_once('{')) else {
            text.push_str(piece);
            continue;
        };
        let (fixed, label) = selector.rsplit_once(", ").map_or(("", selector), |(fixed, label)| (fixed, label));
        let comma = if fixed.is_empty() { "" } else { ", " };
        text.push_str(&format!(r#"{before}{{{fixed}{comma}node="{{{{ node }}}}""#));
        if label != "node" {
            text.push_str(&format!(r#", {label}="{{{{ component }}}}""#));
        }
        text.push('}');
    }
    text
}

/// The sensor query that applies if the policy sets none. `None` if no source covers this class.
pub(crate) fn default_sensor_query(class: &str) -> Option<SensorQuery> {
    sensor_query_if_usable_for_class(class, SensorQuery { promql: part_health_promql_queries(class), bmc: true })
}

/// Returns `sensor` if it has at least one source that can judge a part of this class.
pub(crate) fn sensor_query_if_usable_for_class(class: &str, sensor: SensorQuery) -> Option<SensorQuery> {
    (!sensor.promql.is_empty() || sensor.bmc && is_part_class_listed_by_bmc(class)).then_some(sensor)
}

/// Whether BMCs list parts of this class.
pub fn is_part_class_listed_by_bmc(class: &str) -> bool {
    matches!(
        class,
        "fan" | "temperature" | "psu" | "power" | "ecc" | "ecc-correctable" | "memory" | "disk" | "nic" | "cpu"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_without_any_source_has_no_sensor() {
        assert_eq!(default_sensor_query("manual"), None);
        assert!(default_sensor_query("power").is_some(), "a BMC knows it");
        assert_eq!(sensor_query_if_usable_for_class("raid", SensorQuery { promql: Vec::new(), bmc: true }), None);
        let only_bmc = SensorQuery { promql: Vec::new(), bmc: true };
        assert!(sensor_query_if_usable_for_class("ecc-correctable", only_bmc).is_some());
    }

    #[test]
    fn a_query_names_the_node_and_its_part() {
        assert_eq!(
            add_placeholders_to_promql_selectors(r#"(x{type="Memory", name} >= 0) == bool 0 and y{node}[1h]"#),
            r#"(x{type="Memory", node="{{ node }}", name="{{ component }}"} >= 0) == bool 0 and y{node="{{ node }}"}[1h]"#
        );
    }

    /// Every label by which a query selects a part must be in the class's `labels`. Otherwise the broken part would get
    /// no name, and the node's other parts could wrongly prove it healthy.
    #[test]
    fn every_label_that_a_query_asks_for_names_the_part() {
        for class in &CLASSES {
            for query in class.queries {
                let selectors = query.split('{').skip(1).filter_map(|rest| rest.split('}').next());
                for label in selectors.filter_map(|selector| selector.rsplit(", ").next()) {
                    assert!(label == "node" || class.labels.contains(&label), "{}: {query}", class.name);
                }
            }
        }
    }
}
