//! What the common exporters call a part of a machine, and how each tells whether the part is good.
//!
//! Policies take from here which labels may name the broken part, and the queries that prove it good, unless they write their
//! own. Every query gives 1 for good and 0 for bad. `{part}` stands for the label that names the part; where the alert names it,
//! only such a query can call it good. In the others `{node}` asks for all parts of the node. `docs/EXPORTERS.md` is for people.

use pitlane_model::rules::SensorQuery;

/// The alarms of one kind of part.
struct Class {
    name: &'static str,
    /// Labels that may name the part; the first that is there counts.
    labels: &'static [&'static str],
    queries: &'static [&'static str],
}

/// `>= 0` drops readings that are not available (NaN): they would count as bad.
const CLASSES: [Class; 10] = [
    Class {
        name: "fan",
        labels: &["component", "name", "sensor", "fan"],
        queries: &[
            "(ipmi_fan_speed_state{name} >= 0) == bool 0",
            "node_hwmon_fan_alarm{sensor} == bool 0",
            "idrac_sensors_fan_health{name} == bool 0",
            "redfish_chassis_fan_health{fan} == bool 1",
        ],
    },
    Class {
        name: "temperature",
        labels: &["component", "name", "sensor", "chip"],
        queries: &[
            "(ipmi_temperature_state{name} >= 0) == bool 0",
            "node_hwmon_temp_crit_alarm_celsius{sensor} == bool 0",
            "redfish_chassis_temperature_sensor_health{sensor} == bool 1",
        ],
    },
    // A supply that was pulled out reads good, too: whether it is there is seen in the machine's list of parts.
    Class {
        name: "psu",
        labels: &["component", "name", "power_supply", "id"],
        queries: &[
            r#"(ipmi_sensor_state{type="Power Supply", name} >= 0) == bool 0"#,
            "idrac_power_supply_health{id} == bool 0",
            "redfish_chassis_power_powersupply_health{power_supply} == bool 1",
        ],
    },
    // The kernel counts from its start, so a machine that was not switched off cannot be proved.
    Class {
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
    // What counts is whether the errors still grow. An increase outlives its counter for an hour: the product has no value
    // where the counter is gone, and is 0 where a reboot has reset it.
    Class {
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
    // All disks of the node: a new disk often has another name. Whether the old one is merely gone is asked elsewhere. The
    // scripts that write SMART and controller values into files may have stopped: after two hours such a file tells nothing.
    Class {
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
    Class {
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
    // A disk that was taken out of a mirror is missing, not failed.
    Class {
        name: "raid",
        labels: &["component", "device", "zpool", "name"],
        queries: &[
            r#"node_md_disks{state="active", device} == bool ignoring(state) node_md_disks_required{device}"#,
            r#"node_zfs_zpool_state{state="online", zpool} == bool 1"#,
        ],
    },
    // The kernel takes a port that fell off the bus out of its bond, too: what counts is the most legs of a week. A rate
    // outlives its counter for a while: hence `and`.
    Class {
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
    Class { name: "cpu", labels: &["component", "name", "id"], queries: &["idrac_cpu_health{id} == bool 0"] },
];

fn class(name: &str) -> Option<&'static Class> {
    CLASSES.iter().find(|class| class.name == name)
}

/// Labels that may name a part of this class, in order.
pub fn labels(name: &str) -> Option<&'static [&'static str]> {
    class(name).map(|class| class.labels)
}

/// The queries that show whether a part of this class is good.
pub fn queries(name: &str) -> Vec<String> {
    class(name).into_iter().flat_map(|class| class.queries).map(|query| with_labels(query)).collect()
}

/// `{type="Memory", name}` → `{type="Memory", node="{{ node }}", name="{{ component }}"}`.
fn with_labels(query: &str) -> String {
    let mut text = String::new();
    for piece in query.split_inclusive('}') {
        let Some((before, selector)) = piece.strip_suffix('}').and_then(|piece| piece.rsplit_once('{'))
        else {
            text.push_str(piece);
            continue;
        };
        let (fixed, label) =
            selector.rsplit_once(", ").map_or(("", selector), |(fixed, label)| (fixed, label));
        let comma = if fixed.is_empty() { "" } else { ", " };
        text.push_str(&format!(r#"{before}{{{fixed}{comma}node="{{{{ node }}}}""#));
        if label != "node" {
            text.push_str(&format!(r#", {label}="{{{{ component }}}}""#));
        }
        text.push('}');
    }
    text
}

/// How a part of this class is proved good where the policy does not say it. `None`: nothing could.
pub fn usual(class: &str) -> Option<SensorQuery> {
    able(class, SensorQuery { promql: queries(class), bmc: true })
}

/// The same, if there is anything in it that can tell a good part of this class from a bad one.
pub fn able(class: &str, sensor: SensorQuery) -> Option<SensorQuery> {
    (!sensor.promql.is_empty() || sensor.bmc && known_to_a_bmc(class)).then_some(sensor)
}

/// Whether controllers list parts of this class.
pub fn known_to_a_bmc(class: &str) -> bool {
    matches!(class, "fan" | "temperature" | "psu" | "power" | "ecc" | "memory" | "disk" | "nic" | "cpu")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_without_any_source_has_no_sensor() {
        assert_eq!(usual("manual"), None);
        assert!(usual("power").is_some(), "a BMC knows it");
        assert_eq!(able("raid", SensorQuery { promql: Vec::new(), bmc: true }), None);
    }

    #[test]
    fn a_query_names_the_node_and_its_part() {
        assert_eq!(
            with_labels(r#"(x{type="Memory", name} >= 0) == bool 0 and y{node}[1h]"#),
            r#"(x{type="Memory", node="{{ node }}", name="{{ component }}"} >= 0) == bool 0 and y{node="{{ node }}"}[1h]"#
        );
    }

    /// Otherwise the part would have no name, and all others of the node would call it good.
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
