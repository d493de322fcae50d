//! The system's overall health, and the subsystems that the BMC blames for it.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::{FaultySubsystem, PartClass, PartHealth, PartReading};
use serde_json::Value;

use super::readings::{is_fault, is_powered_off, parse_health, worse_health};
use super::vendor::hpe_properties;

const STORAGE_CLASSES: &[PartClass] = &[PartClass::Disk, PartClass::StorageController];

/// A subsystem's name, the classes of its parts that the monitor reads, and its health.
type Rollup = (&'static str, &'static [PartClass], PartHealth);

/// Combines the system's health with its rollups. The text names the subsystems that are not well.
pub(super) fn overall_health(system: &Value) -> PartReading {
    let mut rollups = read_counting_rollups(system).to_vec();
    let health = rollups.iter().map(|(_, _, health)| *health).fold(health_with_rollup(system), worse_health);
    if is_fault(health) {
        rollups.extend(read_explaining_rollups(system));
    }
    rollups.retain(|(_, _, health)| is_fault(*health));
    let word = match health {
        PartHealth::Good => "OK",
        PartHealth::Warning => "Warning",
        PartHealth::Critical => "Critical",
        PartHealth::Absent | PartHealth::Unknown => "no health reported",
    };
    let names: BTreeSet<&str> = rollups.iter().map(|(name, ..)| *name).collect();
    let text = if names.is_empty() { word.to_owned() } else { format!("{word}: {}", Vec::from_iter(names).join(", ")) };
    // Some BMCs count the stopped fans of a server that is off against its health.
    if is_powered_off(system) && is_fault(health) {
        return PartReading::new(PartClass::System, "System", PartHealth::Unknown, text);
    }
    let faulty = rollups.into_iter().map(|(_, classes, health)| FaultySubsystem { classes: classes.to_vec(), health });
    PartReading { faulty_subsystems: faulty.collect(), ..PartReading::new(PartClass::System, "System", health, text) }
}

/// These count even if the system's own health is good.
fn read_counting_rollups(system: &Value) -> [Rollup; 5] {
    [
        ("memory", &[PartClass::Memory], health_with_rollup(&system["MemorySummary"])),
        ("processors", &[], health_with_rollup(&system["ProcessorSummary"])),
        ("memory", &[PartClass::Memory], hpe_rollup(system, "Memory")),
        ("storage", STORAGE_CLASSES, hpe_rollup(system, "Storage")),
        ("storage battery", &[], hpe_rollup(system, "SmartStorageBattery")),
    ]
}

/// These only say why a bad health is bad. HPE's `Network` is left out, because healthy servers have a warning there.
fn read_explaining_rollups(system: &Value) -> [Rollup; 7] {
    let of_either = |hpe: &str, dell: &str| worse_health(hpe_rollup(system, hpe), dell_rollup(system, dell));
    [
        ("processors", &[], of_either("Processors", "CPURollupStatus")),
        ("fans", &[PartClass::Fan], of_either("Fans", "FanRollupStatus")),
        ("power supplies", &[PartClass::PowerSupply], of_either("PowerSupplies", "PSRollupStatus")),
        ("temperatures", &[PartClass::Temperature], of_either("Temperatures", "TempRollupStatus")),
        ("storage", STORAGE_CLASSES, dell_rollup(system, "StorageRollupStatus")),
        ("voltages", &[], dell_rollup(system, "VoltRollupStatus")),
        ("batteries", &[], dell_rollup(system, "BatteryRollupStatus")),
    ]
}

fn health_with_rollup(resource: &Value) -> PartHealth {
    // Dell also spells it with a capital U.
    let words = ["Health", "HealthRollup", "HealthRollUp"].map(|name| parse_health(&resource["Status"][name]));
    words.into_iter().fold(PartHealth::Unknown, worse_health)
}

fn hpe_rollup(system: &Value, name: &str) -> PartHealth {
    health_with_rollup(&hpe_properties(system)["AggregateHealthStatus"][name])
}

fn dell_rollup(system: &Value, name: &str) -> PartHealth {
    let word = &system["Oem"]["Dell"]["DellSystem"][name];
    if word == "Error" { PartHealth::Critical } else { parse_health(word) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_vendors_rollup_names_the_cause_but_makes_no_good_system_bad() {
        let oem = json!({"Dell": {"DellSystem": {"VoltRollupStatus": "Error", "FanRollupStatus": "OK"}}});
        let read = |health: &str| overall_health(&json!({"Status": {"Health": health}, "Oem": oem}));
        assert_eq!(read("OK").text, "OK");
        let bad = read("Critical");
        assert_eq!(bad.text, "Critical: voltages");
        assert_eq!(bad.faulty_subsystems, [FaultySubsystem { classes: Vec::new(), health: PartHealth::Critical }]);
    }
}
