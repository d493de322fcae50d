//! Converts the resources of parts to the monitor's readings. The parts have the names of the parts list.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::{PartClass, PartCounter, PartHealth, PartReading, PartReadings};
use pitlane_model::observed::PartKind;
use pitlane_model::part_identity::PartIdentity;
use pitlane_model::text::sanitize::{join_into_one_line, sanitize_name};
use serde_json::Value;

use super::conditions::with_reasons;
use super::event_log::KnownPart;
use super::identity::{find_wwn, identify_parts};
use super::parts::{self, InventoryBuilder, text_property};
use super::thresholds::{are_fans_unmeasured, health_by_threshold};
use super::vendor::hpe_properties;

/// The readings of one read, and what identifies each part in the event log.
#[derive(Default)]
pub(super) struct ReadingsBuilder {
    pub readings: PartReadings,
    pub known_parts: Vec<KnownPart>,
}

impl ReadingsBuilder {
    pub(super) fn from_inventory(mut parts: InventoryBuilder) -> Self {
        parts.resources.retain(|(key, _)| !parts.refused_kinds.contains(&key.kind));
        let mut builder = Self::default();
        let has_unmeasured_fans = are_fans_unmeasured(&parts.resources);
        let names = parts.identify_resources().into_values();
        let mut listed: Vec<_> = std::mem::take(&mut parts.resources).into_iter().zip(names).collect();
        listed.sort_by_key(|((_, resource), _)| parts::is_part_absent(resource));
        for ((key, resource), (name, mut identity)) in listed {
            identity.numbered_name = parts.excerpt_names.remove(&key).or(identity.numbered_name);
            if key.kind == PartKind::Disk {
                identity.wwn = find_wwn(&resource);
            }
            // An empty slot may have the same name as a part, which must keep it.
            if let Some(class) = class_of_kind(key.kind).filter(|class| !builder.has_part(*class, &name)) {
                builder.add_resource(class, &name, identity, &resource);
                if let Some(reading) = builder.readings.parts.last_mut() {
                    reading.is_of_neighbour =
                        resource["@odata.id"].as_str().is_some_and(|path| parts.neighbour_paths.contains(path));
                }
            }
        }
        if has_unmeasured_fans {
            builder.mark_unread(PartClass::Fan, "the BMC reports neither a speed nor a health for any fan");
            builder.excuse_standstill(&[PartClass::Fan], is_fault);
        }
        for (kind, group) in std::mem::take(&mut parts.redundancy) {
            builder.add_redundancy(kind, &group);
        }
        for (kind, why) in parts.into_inventory_and_bays().0.unseen {
            if let Some(class) = class_of_kind(kind) {
                builder.mark_unread(class, &why);
            }
        }
        builder
    }

    /// Adds a part. If its name is taken, a number is appended.
    pub(super) fn add_resource(&mut self, class: PartClass, name: &str, identity: PartIdentity, resource: &Value) {
        let name = self.unused_name(class, name);
        self.known_parts.push(KnownPart::from_resource(class, &name, resource));
        let reading = with_reasons(reading_from_resource(class, name, resource), resource);
        self.readings.parts.push(PartReading { identity, ..reading });
    }

    pub(super) fn add_controllers(&mut self, controllers: &[(String, Value)]) {
        let listed: Vec<_> = controllers.iter().map(|(label, resource)| (label.as_str(), resource)).collect();
        for ((name, identity), (_, resource)) in identify_parts(&listed).into_iter().zip(controllers) {
            self.add_resource(PartClass::StorageController, &name, identity, resource);
        }
    }

    fn add_redundancy(&mut self, kind: PartKind, group: &Value) {
        let Some(class) = class_of_kind(kind).filter(|_| group["Status"].is_object()) else { return };
        // Redundancy that is switched off is the operator's choice.
        let (health, text) = match (group["Status"]["State"].as_str(), status_health(group)) {
            (Some("Disabled" | "Absent"), _) => (PartHealth::Unknown, "not configured"),
            (_, PartHealth::Good) => (PartHealth::Good, "redundant"),
            (_, PartHealth::Unknown) => (PartHealth::Unknown, "no health reported"),
            (_, health) => (health, "redundancy is reduced or lost"),
        };
        let name = self.unused_name(class, redundancy_name(class));
        self.readings.parts.push(PartReading { is_redundancy: true, ..PartReading::new(class, name, health, text) });
    }

    pub(super) fn lists_class(&self, class: PartClass) -> bool {
        self.readings.parts.iter().any(|part| part.class == class && !part.is_redundancy)
    }

    fn has_part(&self, class: PartClass, name: &str) -> bool {
        self.readings.parts.iter().any(|part| part.class == class && part.name == name)
    }

    fn unused_name(&self, class: PartClass, wanted: &str) -> String {
        let wanted = sanitize_name(wanted);
        let of_class = self.readings.parts.iter().filter(|part| part.class == class);
        let taken: BTreeSet<&str> = of_class.map(|part| part.name.as_str()).collect();
        let mut name = wanted.clone();
        let mut number = 1;
        while taken.contains(name.as_str()) {
            number += 1;
            name = format!("{wanted} #{number}");
        }
        name
    }

    pub(super) fn mark_unread(&mut self, class: PartClass, why: &str) {
        self.readings.unread.entry(class).or_insert_with(|| join_into_one_line(why));
    }

    /// For parts that stop or disappear while the server is not running: what `is_caused_by_standstill` accepts is no
    /// fault, and neither is a part that is missing from the list.
    pub(super) fn excuse_standstill(&mut self, classes: &[PartClass], is_caused_by_standstill: fn(PartHealth) -> bool) {
        for part in self.readings.parts.iter_mut().filter(|part| classes.contains(&part.class)) {
            part.is_offline = false;
            if is_caused_by_standstill(part.health) {
                part.health = PartHealth::Unknown;
            }
        }
        for class in classes {
            self.mark_unread(*class, "the server is powered off or still starting");
        }
    }
}

/// The name of the reading for the redundancy of all fans or all power supplies.
pub(super) fn redundancy_name(class: PartClass) -> &'static str {
    if class == PartClass::Fan { "Fan redundancy" } else { "Power supply redundancy" }
}

fn class_of_kind(kind: PartKind) -> Option<PartClass> {
    match kind {
        PartKind::Fan => Some(PartClass::Fan),
        PartKind::PowerSupply => Some(PartClass::PowerSupply),
        PartKind::Sensor => Some(PartClass::Temperature),
        PartKind::Memory => Some(PartClass::Memory),
        PartKind::Disk => Some(PartClass::Disk),
        _ => None,
    }
}

/// Whether the server is off, or on its way off or on. A BMC that does not say counts as running.
pub(super) fn is_powered_off(system: &Value) -> bool {
    matches!(system["PowerState"].as_str(), Some("Off" | "PoweringOff" | "PoweringOn"))
}

/// HPE's BMCs list no disks until the power-on self test has found them.
pub(super) fn is_discovering_devices(system: &Value) -> bool {
    matches!(hpe_properties(system)["PostState"].as_str(), Some("Reset" | "InPost" | "InPostDiscoveryStart"))
}

/// Converts a value of `Health`, `HealthRollup` or `Severity`.
pub(super) fn parse_health(word: &Value) -> PartHealth {
    match word.as_str().unwrap_or_default().to_ascii_lowercase().as_str() {
        "ok" | "normal" | "informational" => PartHealth::Good,
        "warning" | "caution" | "degraded" => PartHealth::Warning,
        "critical" | "fatal" | "failed" => PartHealth::Critical,
        _ => PartHealth::Unknown,
    }
}

/// Takes over the status of another resource for the same part, if that shows a worse fault.
pub(super) fn adopt_worse_status(resource: &mut Value, other: &Value) {
    let health = status_health(resource);
    let worse = worse_health(health, status_health(other));
    if is_fault(worse) && worse != health && !parts::is_part_absent(resource) {
        set_property(resource, "Status", other["Status"].clone());
    }
}

pub(super) fn set_property(resource: &mut Value, name: &str, value: Value) {
    if let Some(properties) = resource.as_object_mut() {
        properties.insert(name.to_owned(), value);
    }
}

pub(super) fn status_health(resource: &Value) -> PartHealth {
    parse_health(&resource["Status"]["Health"])
}

pub(super) fn worse_health(one: PartHealth, other: PartHealth) -> PartHealth {
    let rank = |health: &PartHealth| match health {
        PartHealth::Unknown => 0,
        PartHealth::Absent => 1,
        PartHealth::Good => 2,
        PartHealth::Warning => 3,
        PartHealth::Critical => 4,
    };
    std::cmp::max_by_key(one, other, rank)
}

pub(super) fn is_fault(health: PartHealth) -> bool {
    matches!(health, PartHealth::Warning | PartHealth::Critical)
}

pub(super) fn reading_from_resource(class: PartClass, name: String, resource: &Value) -> PartReading {
    if parts::is_part_absent(resource) {
        return PartReading::new(class, name, PartHealth::Absent, "empty slot");
    }
    let mut health = reported_health(class, resource);
    let rating = text_property(&resource["Status"], "Health").or_else(|| text_property(resource, "DIMMStatus"));
    let mut notes: Vec<String> = rating.map(str::to_owned).into_iter().collect();
    notes.extend(format_measurement(class, resource));
    let is_offline = health == PartHealth::Unknown
        && class != PartClass::Temperature
        && matches!(resource["Status"]["State"].as_str(), Some("UnavailableOffline" | "Disabled"));
    if is_offline {
        notes.push("offline or disabled".to_owned());
    }
    let mut bmc_rating = None;
    match health_by_threshold(class, resource) {
        PartHealth::Good if health == PartHealth::Unknown => health = PartHealth::Good,
        // What HPE calls a temperature's critical threshold is where its warning begins.
        PartHealth::Critical if class == PartClass::Fan || !is_fault(health) => {
            bmc_rating = Some(health);
            health = PartHealth::Critical;
            let side = if class == PartClass::Fan { "below" } else { "above" };
            notes.push(format!("{side} its critical threshold"));
        }
        _ => {}
    }
    let mut add_finding = |found: PartHealth, note: &str| {
        health = worse_health(health, found);
        notes.push(note.to_owned());
    };
    if resource["FailurePredicted"] == true {
        add_finding(PartHealth::Warning, "failure predicted");
    }
    let cache_health = status_health(&resource["CacheSummary"]);
    if is_fault(cache_health) {
        add_finding(cache_health, "its cache is faulty");
    }
    let life_left = life_left_percent(resource);
    notes.extend(life_left.map(|percent| format!("{percent} % life left")));
    let text = if notes.is_empty() { "no health reported".to_owned() } else { sanitize_name(&notes.join(", ")) };
    let part = parts::part_from_resource(resource);
    PartReading {
        model: Some(sanitize_name(&part.model)).filter(|model| !model.is_empty()),
        serial: part.serial.as_deref().map(sanitize_name),
        bmc_rating,
        is_offline,
        counters: life_left.map(|percent| (PartCounter::LifeLeftPercent, percent)).into_iter().collect(),
        ..PartReading::new(class, name, health, text)
    }
}

/// The BMC's own rating. `OK` counts only for a part that works: one that stands still must not pass as repaired.
fn reported_health(class: PartClass, resource: &Value) -> PartHealth {
    let state = &resource["Status"]["State"];
    // A module that the firmware has mapped out may keep its rating.
    let is_offline = state == "UnavailableOffline" || (class == PartClass::Memory && state == "Disabled");
    let speed = [&resource["SpeedPercent"]["SpeedRPM"], &resource["Reading"]].into_iter().find_map(Value::as_f64);
    let is_stopped_fan = class == PartClass::Fan && speed.is_some_and(|speed| speed <= 0.0);
    match status_health(resource) {
        PartHealth::Good if is_offline || is_stopped_fan => PartHealth::Unknown,
        // iLO 4 gives its memory modules no `Status`.
        PartHealth::Unknown => match resource["DIMMStatus"].as_str() {
            Some("GoodInUse") => PartHealth::Good,
            Some("Degraded") => PartHealth::Warning,
            _ => PartHealth::Unknown,
        },
        health => health,
    }
}

fn format_measurement(class: PartClass, resource: &Value) -> Option<String> {
    let reading = resource["Reading"].as_f64();
    match class {
        PartClass::Temperature => {
            resource["ReadingCelsius"].as_f64().or(reading).map(|celsius| format!("{celsius} °C"))
        }
        PartClass::Fan => {
            let speed = &resource["SpeedPercent"];
            let is_percent = resource["ReadingUnits"] == "Percent";
            let rpm = speed["SpeedRPM"].as_f64().or(reading.filter(|_| !is_percent));
            let percent = speed["Reading"].as_f64().or(reading).or(resource["CurrentReading"].as_f64());
            rpm.map(|rpm| format!("{rpm} rpm")).or_else(|| percent.map(|percent| format!("{percent} %")))
        }
        _ => None,
    }
}

/// A BMC that cannot read the wear reports 0 % left or 255 % used, so that counts only for a drive that it rates as bad.
fn life_left_percent(drive: &Value) -> Option<u64> {
    let from_use = || drive["SSDEnduranceUtilizationPercentage"].as_f64().map(|used| (100.0 - used).max(0.0));
    let left = drive["PredictedMediaLifeLeftPercent"].as_f64().or_else(from_use)?;
    let is_rated_bad = matches!(drive["Status"]["Health"].as_str(), Some("Warning" | "Critical"));
    let wears_out = !matches!(drive["MediaType"].as_str(), Some("HDD" | "SMR")) && (left > 0.0 || is_rated_bad);
    (wears_out && (0.0..=100.0).contains(&left)).then_some(left as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_life_left_counts_only_if_the_bmc_rates_the_drive_as_bad() {
        for (health, key, figure, left) in [
            ("OK", "PredictedMediaLifeLeftPercent", 0, None),
            ("OK", "SSDEnduranceUtilizationPercentage", 255, None),
            ("OK", "PredictedMediaLifeLeftPercent", 9, Some(9)),
            ("Warning", "PredictedMediaLifeLeftPercent", 0, Some(0)),
        ] {
            let drive = serde_json::json!({"MediaType": "SSD", "Status": {"Health": health}, key: figure});
            assert_eq!(life_left_percent(&drive), left, "{drive}");
        }
    }

    #[test]
    fn only_memory_is_offline_when_it_is_disabled_and_rated_ok() {
        let disabled = serde_json::json!({"Status": {"State": "Disabled", "Health": "OK"}});
        for (class, expected) in
            [(PartClass::Memory, (PartHealth::Unknown, true)), (PartClass::Disk, (PartHealth::Good, false))]
        {
            let reading = reading_from_resource(class, "A1".to_owned(), &disabled);
            assert_eq!((reading.health, reading.is_offline), expected);
        }
    }
}
