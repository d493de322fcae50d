//! From Redfish's resources to parts: fans and power supplies in their old and new shapes, drives, memory, processors,
//! network cards.

use std::collections::BTreeMap;

use pitlane_model::observed::{Inventory, Part, PartKey, PartKind};
use pitlane_model::step::Switch;
use serde_json::Value;

use super::http::Round;
use super::lamp::Lamp;
use crate::bmc::error::BmcError;

/// Parts as they are found, and where the bays' resources are.
#[derive(Default)]
pub(super) struct Parts {
    found: Inventory,
    bays: BTreeMap<PartKey, Bay>,
}

/// A drive's place.
pub(super) struct Bay {
    pub path: String,
    /// Its locate LED, if it has one that can be read back.
    pub lit: Option<Switch>,
}

impl Parts {
    /// Two parts of one name are two parts.
    pub fn add(&mut self, kind: PartKind, slot: &str, part: Part) -> PartKey {
        let mut key = PartKey::new(kind, slot);
        let mut n = 1;
        while self.found.parts.contains_key(&key) {
            n += 1;
            key.slot = format!("{slot} #{n}");
        }
        self.found.parts.insert(key.clone(), part);
        key
    }

    /// A resource that stands for a part; an empty place is none.
    fn found(&mut self, kind: PartKind, resource: &Value, names: &[&str]) -> Option<PartKey> {
        if absent(resource) {
            return None;
        }
        let name = names.iter().find_map(|name| word(resource, name)).unwrap_or("unnamed");
        // HPE calls all power supplies alike, and tells the bay.
        let bay = ["Hpe", "Hp"].iter().find_map(|oem| resource["Oem"][oem]["BayNumber"].as_u64());
        let name = match (kind, bay) {
            (PartKind::PowerSupply, Some(bay)) => format!("{name} {bay}"),
            _ => name.to_owned(),
        };
        Some(self.add(kind, &name, part(resource)))
    }

    /// There may be more parts of these kinds.
    pub fn unseen(&mut self, kinds: &[PartKind], why: &BmcError) {
        for kind in kinds {
            self.found.unseen.entry(*kind).or_insert_with(|| why.to_string());
        }
    }

    /// What could be read of an answer about these kinds.
    fn read<T>(&mut self, kinds: &[PartKind], answer: Result<T, BmcError>) -> Option<T> {
        answer.inspect_err(|why| self.unseen(kinds, why)).ok()
    }

    async fn members(&mut self, round: &Round<'_>, kinds: &[PartKind], link: &Value) -> Vec<Value> {
        let answers = round.each(link).await;
        let answers = self.read(kinds, answers).unwrap_or_default();
        answers.into_iter().filter_map(|answer| self.read(kinds, answer)).collect()
    }

    async fn follow(&mut self, round: &Round<'_>, kinds: &[PartKind], link: &Value) -> Option<Value> {
        let answer = round.follow(link).await;
        self.read(kinds, answer).flatten()
    }

    pub fn whole(self) -> (Inventory, BTreeMap<PartKey, Bay>) {
        (self.found, self.bays)
    }
}

/// What hangs on a chassis whose page cannot be read. Dell calls a place for drives `Enclosure.Internal.0-1`.
pub(super) fn of_chassis(id: &str) -> Vec<PartKind> {
    let drives_only = id.starts_with("Enclosure");
    let hanging = [PartKind::Fan, PartKind::Sensor, PartKind::PowerSupply, PartKind::Nic];
    let hanging = hanging.into_iter().filter(|_| !drives_only);
    hanging.chain([PartKind::Board]).collect()
}

/// What every resource tells in the same words.
pub(super) fn part(resource: &Value) -> Part {
    let health = word(&resource["Status"], "Health");
    let reading = resource["Reading"].as_f64().or_else(|| resource["ReadingCelsius"].as_f64());
    let units = word(resource, "ReadingUnits").unwrap_or_default();
    let low = resource["LowerThresholdCritical"].as_f64();
    let starved = reading.zip(low).is_some_and(|(reading, low)| reading < low);
    let mut text: Vec<String> = health.map(str::to_owned).into_iter().collect();
    text.extend(reading.map(|reading| format!("{reading} {units}").trim_end().to_owned()));
    let size = resource["CapacityBytes"]
        .as_u64()
        .or_else(|| resource["CapacityMiB"].as_u64().and_then(|mib| mib.checked_mul(1 << 20)));
    Part {
        model: word(resource, "Model")
            .or_else(|| word(resource, "PartNumber"))
            .unwrap_or_default()
            .to_owned(),
        serial: word(resource, "SerialNumber").map(str::to_owned),
        good: health.map(|health| health == "OK" && !starved),
        text: if text.is_empty() { "health not told".to_owned() } else { text.join(", ") },
        size: size.or_else(|| resource["TotalCores"].as_u64()),
        ..Part::default()
    }
}

/// Dell writes the service tag of the label into `SKU`. Other vendors write an order number there, which many machines share.
pub(super) fn system_serials(system: &Value) -> std::collections::BTreeSet<String> {
    let is_dell = system["Oem"]["Dell"].is_object()
        || word(system, "Manufacturer").is_some_and(|name| name.to_ascii_lowercase().starts_with("dell"));
    let service_tag = word(system, "SKU").filter(|_| is_dell);
    word(system, "SerialNumber").into_iter().chain(service_tag).map(str::to_owned).collect()
}

fn word<'a>(resource: &'a Value, name: &str) -> Option<&'a str> {
    let text = resource[name].as_str()?.trim();
    // What vendors write where nothing is known.
    let untold = ["", "n/a", "na", "unknown", "not available", "none", "null"];
    (!untold.contains(&text.to_ascii_lowercase().as_str())).then_some(text)
}

fn absent(resource: &Value) -> bool {
    matches!(resource["Status"]["State"].as_str(), Some("Absent"))
}

/// Fans and temperatures: `ThermalSubsystem`, or `Thermal` where there is none.
pub(super) async fn cooling(round: &Round<'_>, chassis: &Value, parts: &mut Parts) {
    const FANS: &[PartKind] = &[PartKind::Fan];
    const SENSORS: &[PartKind] = &[PartKind::Sensor];
    const BOTH: &[PartKind] = &[PartKind::Fan, PartKind::Sensor];
    let mut fans = Vec::new();
    if let Some(thermal) = parts.follow(round, BOTH, &chassis["ThermalSubsystem"]).await {
        fans = parts.members(round, FANS, &thermal["Fans"]).await;
        if let Some(metrics) = parts.follow(round, SENSORS, &thermal["ThermalMetrics"]).await {
            for reading in metrics["TemperatureReadingsCelsius"].as_array().into_iter().flatten() {
                parts.found(PartKind::Sensor, reading, &["DeviceName", "DataSourceUri"]);
            }
        }
    }
    if fans.is_empty()
        && let Some(thermal) = parts.follow(round, BOTH, &chassis["Thermal"]).await
    {
        fans = list(&thermal["Fans"]);
        for temperature in list(&thermal["Temperatures"]) {
            parts.found(PartKind::Sensor, &temperature, &["Name", "MemberId"]);
        }
    }
    for fan in fans {
        parts.found(PartKind::Fan, &fan, &["Name", "FanName", "MemberId", "Id"]);
    }
}

/// Power supplies: `PowerSubsystem`, or `Power` where there is none.
pub(super) async fn power(round: &Round<'_>, chassis: &Value, parts: &mut Parts) {
    const KIND: &[PartKind] = &[PartKind::PowerSupply];
    let mut supplies = match parts.follow(round, KIND, &chassis["PowerSubsystem"]).await {
        Some(power) => parts.members(round, KIND, &power["PowerSupplies"]).await,
        None => Vec::new(),
    };
    if supplies.is_empty()
        && let Some(power) = parts.follow(round, KIND, &chassis["Power"]).await
    {
        supplies = list(&power["PowerSupplies"]);
    }
    for supply in supplies {
        parts.found(PartKind::PowerSupply, &supply, &["Name", "MemberId", "Id"]);
    }
}

pub(super) async fn cards(round: &Round<'_>, chassis: &Value, parts: &mut Parts) {
    for card in parts.members(round, &[PartKind::Nic], &chassis["NetworkAdapters"]).await {
        parts.found(PartKind::Nic, &card, &["Id", "Name"]);
    }
}

/// What belongs to the system: memory, processors, drives.
pub(super) async fn inside(round: &Round<'_>, system: &Value, parts: &mut Parts) {
    const DRIVES: &[PartKind] = &[PartKind::Disk];
    for module in parts.members(round, &[PartKind::Memory], &system["Memory"]).await {
        parts.found(PartKind::Memory, &module, &["DeviceLocator", "Id", "Name"]);
    }
    for processor in parts.members(round, &[PartKind::Cpu], &system["Processors"]).await {
        parts.found(PartKind::Cpu, &processor, &["Socket", "Id", "Name"]);
    }
    for storage in parts.members(round, DRIVES, &system["Storage"]).await {
        for (_, drive) in round.all(&list(&storage["Drives"])).await {
            let Some(drive) = parts.read(DRIVES, drive) else { continue };
            if let Some(key) = parts.found(PartKind::Disk, &drive, &["Name", "Id"])
                && let Some(path) = drive["@odata.id"].as_str()
            {
                let lit = Lamp::of(&drive).map(|lamp| lamp.state);
                parts.bays.insert(key, Bay { path: path.to_owned(), lit });
            }
        }
    }
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_empty_place_is_no_part_and_two_of_one_name_are_two() {
        let mut parts = Parts::default();
        let fan = json!({"Name": "Fan", "Status": {"State": "Enabled", "Health": "OK"}});
        parts.found(PartKind::Fan, &fan, &["Name"]);
        parts.found(PartKind::Fan, &fan, &["Name"]);
        parts.found(PartKind::Fan, &json!({"Name": "Fan", "Status": {"State": "Absent"}}), &["Name"]);
        let slots: Vec<String> = parts.whole().0.parts.into_keys().map(|key| key.slot).collect();
        assert_eq!(slots, ["Fan", "Fan #2"]);
    }

    #[test]
    fn hpes_power_supplies_are_told_apart_by_their_bays() {
        let mut parts = Parts::default();
        for (bay, state) in [(1, "Absent"), (2, "Enabled")] {
            let supply = json!({"Name": "HpeServerPowerSupply", "MemberId": (bay - 1).to_string(),
                "Status": {"State": state, "Health": "OK"}, "Oem": {"Hpe": {"BayNumber": bay}}});
            parts.found(PartKind::PowerSupply, &supply, &["Name"]);
        }
        let slots: Vec<String> = parts.whole().0.parts.into_keys().map(|key| key.slot).collect();
        assert_eq!(slots, ["HpeServerPowerSupply 2"], "the first was pulled, not the second");
    }

    #[test]
    fn a_fan_below_its_own_limit_is_not_good_whatever_its_health_says() {
        let slow = json!({"Reading": 0, "ReadingUnits": "RPM", "LowerThresholdCritical": 800, "Status": {"Health": "OK"}});
        assert_eq!(part(&slow).good, Some(false));
        assert_eq!(part(&slow).text, "OK, 0 RPM");
        assert_eq!(part(&json!({"SerialNumber": "N/A"})).serial, None);
        assert_eq!(part(&json!({})).good, None, "silence is no health");
    }
}
