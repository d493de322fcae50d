//! Converts Redfish resources to parts: fans and power supplies in the old and new schemas, drives, memory, processors
//! and network cards.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind};
use pitlane_model::on_off::OnOff;
use pitlane_model::part_identity::PartIdentity;
use serde_json::Value;

use super::http::{MEMBERS_MAX, RequestBatch};
use super::identity::{copy_bays_of_supplies, identify_parts, needs_bay_from_older_schema};
use super::locator_led::LocatorLed;
use crate::bmc::error::BmcError;

/// The most parts and empty slots in one read.
const PARTS_MAX: usize = 1024;

/// Collects the parts of one machine, and the resource paths of its drive bays.
#[derive(Default)]
pub(super) struct InventoryBuilder {
    inventory: PartInventory,
    bays: BTreeMap<PartKey, DriveBay>,
    /// The resource of each part and each empty slot. The monitor makes its readings from them.
    pub resources: Vec<(PartKey, Value)>,
    /// For a temperature that has taken its sensor's name, that of its excerpt. Alerts and `monitor.ignore` may have it.
    pub excerpt_names: BTreeMap<PartKey, String>,
    /// The resources that serve another server of this BMC.
    pub neighbour_paths: BTreeSet<String>,
    /// The redundancy groups of the fans and of the power supplies.
    pub redundancy: Vec<(PartKind, Value)>,
    /// The kinds that went beyond [`PARTS_MAX`]. The monitor takes none of their parts.
    pub refused_kinds: BTreeSet<PartKind>,
}

#[derive(Clone)]
pub(super) struct DriveBay {
    pub path: String,
    /// The state of the bay's locator LED, if it has a readable one.
    pub lit: Option<OnOff>,
}

impl InventoryBuilder {
    /// Adds a part. If its slot name is taken, a number is appended.
    pub(crate) fn add_part(&mut self, kind: PartKind, slot: &str, part: HardwarePart) -> PartKey {
        let mut key = PartKey::new(kind, slot);
        let mut n = 1;
        while self.inventory.parts.contains_key(&key) {
            n += 1;
            key.slot = format!("{slot} #{n}");
        }
        self.inventory.parts.insert(key.clone(), part);
        key
    }

    /// Adds the part that a resource describes, unless the slot is empty. `name_properties` are the properties that may
    /// hold the part's name.
    pub(crate) fn add_resource(
        &mut self,
        kind: PartKind,
        resource: &Value,
        name_properties: &[&str],
    ) -> Option<PartKey> {
        let name = name_properties.iter().find_map(|name| text_property(resource, name)).unwrap_or("unnamed");
        if self.resources.len() >= PARTS_MAX {
            self.refused_kinds.insert(kind);
            self.mark_unknown(&[kind], &BmcError::BadResponse(format!("it lists more than {PARTS_MAX} parts")));
            return None;
        }
        // HPE gives all power supplies the same name, but reports their bay number.
        let bay = ["Hpe", "Hp"].iter().find_map(|oem| resource["Oem"][oem]["BayNumber"].as_u64());
        let name = match (kind, bay) {
            (PartKind::PowerSupply, Some(bay)) if is_part_absent(resource) && resource["Name"].is_null() => {
                format!("Bay {bay}")
            }
            (PartKind::PowerSupply, Some(bay)) => format!("{name} {bay}"),
            _ => name.to_owned(),
        };
        if is_part_absent(resource) {
            self.resources.push((PartKey::new(kind, name.as_str()), resource.clone()));
            return None;
        }
        let key = self.add_part(kind, &name, part_from_resource(resource));
        self.resources.push((key.clone(), resource.clone()));
        Some(key)
    }

    /// Returns the objects of a list inside a resource. If anything else is there, that kind of part is unknown.
    pub(crate) fn items_or_mark_unknown(&mut self, kind: PartKind, list: &Value) -> Vec<Value> {
        let all = list.as_array().map(Vec::as_slice).unwrap_or_default();
        // The first members of a refused list would be remembered, and be missing from the next answer.
        let accepted: &[Value] = if all.len() > MEMBERS_MAX { &[] } else { all };
        let items: Vec<Value> = accepted.iter().filter(|item| item.is_object()).cloned().collect();
        if items.len() < all.len() || !(list.is_array() || list.is_null()) {
            let why = format!("a list of parts is malformed or has more than {MEMBERS_MAX} members");
            self.mark_unknown(&[kind], &BmcError::BadResponse(why));
        }
        items
    }

    fn add_redundancy(&mut self, kind: PartKind, groups: &Value) {
        let groups = groups.as_array().filter(|groups| groups.len() <= MEMBERS_MAX).into_iter().flatten();
        self.redundancy.extend(groups.map(|group| (kind, group.clone())));
    }

    /// Records that the list may be incomplete for these kinds of part.
    pub(crate) fn mark_unknown(&mut self, kinds: &[PartKind], why: &BmcError) {
        for kind in kinds {
            self.inventory.unseen.entry(*kind).or_insert_with(|| why.to_string());
        }
    }

    /// Returns the value, or marks these kinds of part as unknown if the read failed.
    fn ok_or_mark_unknown<T>(&mut self, kinds: &[PartKind], result: Result<T, BmcError>) -> Option<T> {
        result.inspect_err(|why| self.mark_unknown(kinds, why)).ok()
    }

    pub(crate) async fn read_collection_or_mark_unknown(
        &mut self,
        batch: &RequestBatch<'_>,
        kinds: &[PartKind],
        link: &Value,
    ) -> Vec<Value> {
        let answers = batch.read_each_member(link).await;
        let answers = self.ok_or_mark_unknown(kinds, answers).unwrap_or_default();
        answers.into_iter().filter_map(|answer| self.ok_or_mark_unknown(kinds, answer)).collect()
    }

    pub(crate) async fn follow_link_or_mark_unknown(
        &mut self,
        batch: &RequestBatch<'_>,
        kinds: &[PartKind],
        link: &Value,
    ) -> Option<Value> {
        let answer = batch.follow_link(link).await;
        self.ok_or_mark_unknown(kinds, answer).flatten()
    }

    /// The name and identity of each of `resources`, by its index. They depend on the whole list.
    pub(super) fn identify_resources(&self) -> BTreeMap<usize, (String, PartIdentity)> {
        let mut identified = BTreeMap::new();
        for kind in PartKind::ALL {
            let of_kind = self.resources.iter().enumerate().filter(|(_, (key, _))| key.kind == kind);
            let (indexes, listed): (Vec<_>, Vec<_>) =
                of_kind.map(|(index, (key, resource))| (index, (key.slot.as_str(), resource))).unzip();
            identified.extend(indexes.into_iter().zip(identify_parts(&listed)));
        }
        identified
    }

    pub(crate) fn into_inventory_and_bays(mut self) -> (PartInventory, BTreeMap<PartKey, DriveBay>) {
        for (index, (name, identity)) in self.identify_resources() {
            let (numbered, resource) = self.resources[index].clone();
            if !is_part_absent(&resource)
                && let Some(part) = self.inventory.parts.remove(&numbered)
            {
                let key = self.add_part(numbered.kind, &name, HardwarePart { identity, ..part });
                // The numbered name stays, because a stored case may owe it to switch off an LED under that name.
                if let Some(bay) = self.bays.get(&numbered).cloned() {
                    self.bays.insert(key, bay);
                }
            }
        }
        (self.inventory, self.bays)
    }
}

/// Returns the kinds of part that are unknown if this chassis cannot be read. Dell's drive enclosures have IDs such as
/// `Enclosure.Internal.0-1`.
pub(super) fn part_kinds_in_chassis(chassis_id: &str) -> Vec<PartKind> {
    let drives_only = chassis_id.starts_with("Enclosure");
    let attached = [PartKind::Fan, PartKind::Sensor, PartKind::PowerSupply, PartKind::Nic];
    let attached = attached.into_iter().filter(|_| !drives_only);
    attached.chain([PartKind::Board]).collect()
}

/// Reads the properties that all kinds of resource have in common.
pub(super) fn part_from_resource(resource: &Value) -> HardwarePart {
    let health = text_property(&resource["Status"], "Health");
    let reading = measured_value(resource);
    let units = text_property(resource, "ReadingUnits").unwrap_or_default();
    let mut text: Vec<String> = health.map(str::to_owned).into_iter().collect();
    text.extend(reading.map(|reading| format!("{reading} {units}").trim_end().to_owned()));
    let size = resource["CapacityBytes"]
        .as_u64()
        .or_else(|| resource["CapacityMiB"].as_u64().and_then(|mib| mib.checked_mul(1 << 20)));
    HardwarePart {
        model: text_property(resource, "Model")
            .or_else(|| text_property(resource, "PartNumber"))
            .unwrap_or_default()
            .to_owned(),
        serial: text_property(resource, "SerialNumber").map(str::to_owned),
        good: health.map(|health| health == "OK" && !is_below_critical_threshold(resource)),
        text: if text.is_empty() { "health not told".to_owned() } else { text.join(", ") },
        size: size.or_else(|| resource["TotalCores"].as_u64()),
        ..HardwarePart::default()
    }
}

pub(super) fn measured_value(resource: &Value) -> Option<f64> {
    resource["Reading"].as_f64().or_else(|| resource["ReadingCelsius"].as_f64())
}

pub(super) fn is_below_critical_threshold(resource: &Value) -> bool {
    let Some(speed) = resource["Reading"].as_f64() else { return false };
    let Some(limit) = resource["LowerThresholdCritical"].as_f64() else { return false };
    // Some BMCs give a fan's speed in percent, and its threshold in rpm.
    let has_other_unit = resource["ReadingUnits"] == "Percent" && limit >= 100.0;
    if has_other_unit { speed <= 0.0 } else { speed < limit }
}

/// Returns the serial numbers that identify the machine. For Dell that includes `SKU`, which holds the service tag on
/// the label. Other vendors put an order number in `SKU`, which many machines share.
pub(super) fn system_serials(system: &Value) -> BTreeSet<String> {
    let is_dell = system["Oem"]["Dell"].is_object()
        || text_property(system, "Manufacturer").is_some_and(|name| name.to_ascii_lowercase().starts_with("dell"));
    let service_tag = text_property(system, "SKU").filter(|_| is_dell);
    text_property(system, "SerialNumber").into_iter().chain(service_tag).map(str::to_owned).collect()
}

pub(super) fn text_property<'a>(resource: &'a Value, name: &str) -> Option<&'a str> {
    let text = resource[name].as_str()?.trim();
    // Placeholders that vendors write for an unknown value.
    let placeholders = ["", "n/a", "na", "unknown", "not available", "none", "null"];
    (!placeholders.contains(&text.to_ascii_lowercase().as_str())).then_some(text)
}

pub(super) fn is_part_absent(resource: &Value) -> bool {
    matches!(resource["Status"]["State"].as_str(), Some("Absent"))
}

/// Reads fans and temperatures from `ThermalSubsystem`, or from the older `Thermal` if that lists no fans.
pub(super) async fn read_cooling(batch: &RequestBatch<'_>, chassis: &Value, parts: &mut InventoryBuilder) {
    const FANS: &[PartKind] = &[PartKind::Fan];
    const SENSORS: &[PartKind] = &[PartKind::Sensor];
    const BOTH: &[PartKind] = &[PartKind::Fan, PartKind::Sensor];
    let mut fans = Vec::new();
    if let Some(thermal) = parts.follow_link_or_mark_unknown(batch, BOTH, &chassis["ThermalSubsystem"]).await {
        fans = parts.read_collection_or_mark_unknown(batch, FANS, &thermal["Fans"]).await;
        if !fans.is_empty() {
            parts.add_redundancy(PartKind::Fan, &thermal["FanRedundancy"]);
        }
        if let Some(metrics) = parts.follow_link_or_mark_unknown(batch, SENSORS, &thermal["ThermalMetrics"]).await {
            for reading in parts.items_or_mark_unknown(PartKind::Sensor, &metrics["TemperatureReadingsCelsius"]) {
                parts.add_resource(PartKind::Sensor, &reading, &["DeviceName", "DataSourceUri"]);
            }
        }
    }
    if fans.is_empty()
        && let Some(thermal) = parts.follow_link_or_mark_unknown(batch, BOTH, &chassis["Thermal"]).await
    {
        fans = parts.items_or_mark_unknown(PartKind::Fan, &thermal["Fans"]);
        parts.add_redundancy(PartKind::Fan, &thermal["Redundancy"]);
        for temperature in parts.items_or_mark_unknown(PartKind::Sensor, &thermal["Temperatures"]) {
            parts.add_resource(PartKind::Sensor, &temperature, &["Name", "MemberId"]);
        }
    }
    for fan in fans {
        parts.add_resource(PartKind::Fan, &fan, &["Name", "FanName", "MemberId", "Id"]);
    }
}

/// Reads power supplies from `PowerSubsystem`, or from the older `Power` resource if `PowerSubsystem` lists none.
pub(super) async fn read_power_supplies(batch: &RequestBatch<'_>, chassis: &Value, parts: &mut InventoryBuilder) {
    const KIND: &[PartKind] = &[PartKind::PowerSupply];
    let mut supplies = Vec::new();
    if let Some(power) = parts.follow_link_or_mark_unknown(batch, KIND, &chassis["PowerSubsystem"]).await {
        supplies = parts.read_collection_or_mark_unknown(batch, KIND, &power["PowerSupplies"]).await;
        if !supplies.is_empty() {
            parts.add_redundancy(PartKind::PowerSupply, &power["PowerSupplyRedundancy"]);
        }
    }
    if supplies.iter().any(needs_bay_from_older_schema)
        && let Ok(Some(power)) = batch.follow_link(&chassis["Power"]).await
    {
        copy_bays_of_supplies(&mut supplies, &power);
    }
    if supplies.is_empty()
        && let Some(power) = parts.follow_link_or_mark_unknown(batch, KIND, &chassis["Power"]).await
    {
        supplies = parts.items_or_mark_unknown(PartKind::PowerSupply, &power["PowerSupplies"]);
        parts.add_redundancy(PartKind::PowerSupply, &power["Redundancy"]);
    }
    for supply in supplies {
        parts.add_resource(PartKind::PowerSupply, &supply, &["Name", "MemberId", "Id"]);
    }
}

pub(super) async fn read_network_cards(batch: &RequestBatch<'_>, chassis: &Value, parts: &mut InventoryBuilder) {
    for card in parts.read_collection_or_mark_unknown(batch, &[PartKind::Nic], &chassis["NetworkAdapters"]).await {
        parts.add_resource(PartKind::Nic, &card, &["Id", "Name"]);
    }
}

/// Reads the parts that belong to the system resource: memory, processors and drives.
pub(super) async fn read_system_parts(batch: &RequestBatch<'_>, system: &Value, parts: &mut InventoryBuilder) {
    read_memory(batch, system, parts).await;
    for processor in parts.read_collection_or_mark_unknown(batch, &[PartKind::Cpu], &system["Processors"]).await {
        parts.add_resource(PartKind::Cpu, &processor, &["Socket", "Id", "Name"]);
    }
    for storage in parts.read_collection_or_mark_unknown(batch, &[PartKind::Disk], &system["Storage"]).await {
        read_drives(batch, &storage, parts).await;
    }
}

pub(super) async fn read_memory(batch: &RequestBatch<'_>, system: &Value, parts: &mut InventoryBuilder) {
    for module in parts.read_collection_or_mark_unknown(batch, &[PartKind::Memory], &system["Memory"]).await {
        parts.add_resource(PartKind::Memory, &module, &["DeviceLocator", "Id", "Name"]);
    }
}

pub(super) async fn read_drives(batch: &RequestBatch<'_>, storage: &Value, parts: &mut InventoryBuilder) {
    let links = parts.items_or_mark_unknown(PartKind::Disk, &storage["Drives"]);
    for drive in follow_drive_links(batch, &links).await {
        let Some(drive) = parts.ok_or_mark_unknown(&[PartKind::Disk], drive) else { continue };
        if let Some(key) = parts.add_resource(PartKind::Disk, &drive, &["Name", "Id"])
            && let Some(path) = drive["@odata.id"].as_str()
        {
            let lit = LocatorLed::from_resource(&drive).map(|led| led.state);
            parts.bays.insert(key, DriveBay { path: path.to_owned(), lit });
        }
    }
}

/// Reads each drive once. Intel fills the list with repetitions of one link that leads nowhere.
async fn follow_drive_links(batch: &RequestBatch<'_>, links: &[Value]) -> Vec<Result<Value, BmcError>> {
    let is_error = |answer: &Value| answer["error"].is_object();
    let mut distinct = Vec::new();
    for (index, link) in links.iter().enumerate() {
        if links[..index].contains(link) {
            continue;
        }
        let is_repeated = links[index + 1..].contains(link);
        let is_filler =
            is_repeated && batch.follow_link(link).await.is_ok_and(|drive| drive.as_ref().is_none_or(is_error));
        if !is_filler {
            distinct.push(link.clone());
        }
    }
    let answers = batch.follow_links(&distinct).await;
    let drives = answers.into_iter().map(|(id, answer)| match answer {
        Ok(body) if is_error(&body) => Err(BmcError::BadResponse(format!("it sends an error for drive {id:?}"))),
        other => other,
    });
    drives.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_empty_slot_is_skipped_and_duplicate_names_are_numbered() {
        let mut parts = InventoryBuilder::default();
        let fan = json!({"Name": "Fan", "Status": {"State": "Enabled", "Health": "OK"}});
        parts.add_resource(PartKind::Fan, &fan, &["Name"]);
        parts.add_resource(PartKind::Fan, &fan, &["Name"]);
        parts.add_resource(PartKind::Fan, &json!({"Name": "Fan", "Status": {"State": "Absent"}}), &["Name"]);
        let slots: Vec<String> = parts.into_inventory_and_bays().0.parts.into_keys().map(|key| key.slot).collect();
        assert_eq!(slots, ["Fan", "Fan #2"]);
    }

    #[test]
    fn hpes_power_supplies_are_told_apart_by_their_bays() {
        let mut parts = InventoryBuilder::default();
        for (bay, state) in [(1, "Absent"), (2, "Enabled")] {
            let supply = json!({"Name": "HpeServerPowerSupply", "MemberId": (bay - 1).to_string(),
                "Status": {"State": state, "Health": "OK"}, "Oem": {"Hpe": {"BayNumber": bay}}});
            parts.add_resource(PartKind::PowerSupply, &supply, &["Name"]);
        }
        let slots: Vec<String> = parts.into_inventory_and_bays().0.parts.into_keys().map(|key| key.slot).collect();
        assert_eq!(slots, ["HpeServerPowerSupply 2"], "the first was pulled, not the second");
    }

    #[test]
    fn a_fan_below_its_own_limit_is_not_good_whatever_its_health_says() {
        let slow =
            json!({"Reading": 0, "ReadingUnits": "RPM", "LowerThresholdCritical": 800, "Status": {"Health": "OK"}});
        assert_eq!(part_from_resource(&slow).good, Some(false));
        assert_eq!(part_from_resource(&slow).text, "OK, 0 RPM");
        assert_eq!(part_from_resource(&json!({"SerialNumber": "N/A"})).serial, None);
        assert_eq!(part_from_resource(&json!({})).good, None, "silence is no health");
    }

    #[test]
    fn the_led_of_a_drive_is_also_found_under_its_numbered_name() {
        let mut parts = InventoryBuilder::default();
        for id in ["Disk.Bay.7", "Disk.Bay.4"] {
            let drive = json!({"Name": "SSD", "Id": id, "Status": {"State": "Enabled", "Health": "OK"}});
            let key = parts.add_resource(PartKind::Disk, &drive, &["Name"]).expect("it is present");
            parts.bays.insert(key, DriveBay { path: id.to_owned(), lit: None });
        }
        let (_, bays) = parts.into_inventory_and_bays();
        for name in ["SSD #2", "SSD in bay 4"] {
            assert_eq!(bays[&PartKey::new(PartKind::Disk, name)].path, "Disk.Bay.4", "{name}");
        }
    }
}
