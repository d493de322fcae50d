//! Reads what takes a request for each part: memory, storage controllers, and the disks behind them.

use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::observed::PartKind;
use serde_json::Value;

use super::RedfishClient;
use super::controller_health::{keep_own_health, merge_built_in_controllers};
use super::http::RequestBatch;
use super::parts::{self, InventoryBuilder, text_property};
use super::readings::{self, ReadingsBuilder, worse_health};
use super::vendor::{BmcVendor, hpe_properties};
use crate::bmc::INVENTORY_TIMEOUT;
use crate::bmc::error::BmcError;

pub(super) const DETAIL_CLASSES: [PartClass; 3] = [PartClass::Memory, PartClass::StorageController, PartClass::Disk];

/// The parts list has no controllers, so they are collected beside it.
#[derive(Default)]
struct StorageControllers {
    named: Vec<(String, Value)>,
    listed: usize,
    /// Why the list may be incomplete.
    unread: Option<String>,
}

impl RedfishClient {
    /// # Errors
    /// The system's own resource cannot be read. Other failures are listed in the result.
    pub async fn read_details(&self) -> Result<PartReadings, BmcError> {
        let mut batch = self.http.begin_batch(INVENTORY_TIMEOUT);
        let (layout, system) = self.read_system(&mut batch).await?;
        let mut parts = InventoryBuilder::default();
        let mut controllers = StorageControllers::default();
        read_storage(&batch, &system, &mut parts, &mut controllers).await;
        read_smart_storage(&batch, &system, &mut parts, &mut controllers).await;
        if !system["Storage"].is_object() {
            read_simple_storage(&batch, &system, &mut parts).await;
        }
        parts::read_memory(&batch, &system, &mut parts).await;
        let mut builder = ReadingsBuilder::from_inventory(parts);
        builder.add_controllers(&controllers.named);
        if let Some(why) = &controllers.unread {
            builder.mark_unread(PartClass::StorageController, why);
        }
        if layout.vendor == BmcVendor::Hpe {
            merge_parts_listed_twice(&mut builder);
        }
        let is_standing_still =
            |system: &Value| readings::is_powered_off(system) || readings::is_discovering_devices(system);
        // The read can take minutes, in which the server may have been switched off.
        let afterwards = batch.follow_link(&system).await.ok().flatten();
        if is_standing_still(&system) || afterwards.as_ref().is_some_and(is_standing_still) {
            builder.excuse_standstill(&DETAIL_CLASSES, |health| health == PartHealth::Absent);
        }
        self.known_parts.lock_ignoring_poison().update(&DETAIL_CLASSES, &builder);
        if layout.vendor == BmcVendor::Lenovo {
            self.apply_active_log(&batch, &system, &mut builder.readings).await;
        }
        Ok(builder.readings)
    }
}

impl StorageControllers {
    /// Reads a collection of controllers or of storage subsystems. What is unreadable may also hide disks.
    async fn read_members(
        &mut self,
        batch: &RequestBatch<'_>,
        link: &Value,
        parts: &mut InventoryBuilder,
    ) -> Vec<Value> {
        let answers = batch.read_each_member(link).await.unwrap_or_else(|why| vec![Err(why)]);
        let mut members = Vec::new();
        for answer in answers {
            match answer {
                Ok(member) => members.push(member),
                Err(why) => {
                    parts.mark_unknown(&[PartKind::Disk], &why);
                    self.unread.get_or_insert_with(|| why.to_string());
                }
            }
        }
        members
    }

    fn add_controller(&mut self, name: String, controller: Value) {
        self.listed += 1;
        if self.listed <= super::http::MEMBERS_MAX {
            self.named.push((name, controller));
        } else {
            self.named.clear();
            self.unread.get_or_insert_with(|| "the BMC lists too many controllers".to_owned());
        }
    }
}

async fn read_storage(
    batch: &RequestBatch<'_>,
    system: &Value,
    parts: &mut InventoryBuilder,
    controllers: &mut StorageControllers,
) {
    for storage in controllers.read_members(batch, &system["Storage"], parts).await {
        let inline = storage["StorageControllers"].as_array().into_iter().flatten();
        let mut found: Vec<Value> = inline.filter(|controller| controller["Status"].is_object()).cloned().collect();
        if found.is_empty() {
            found = controllers.read_members(batch, &storage["Controllers"], parts).await;
        }
        let first_drive = parts.resources.len();
        parts::read_drives(batch, &storage, parts).await;
        for controller in merge_built_in_controllers(found, &mut parts.resources[first_drive..]) {
            let name = text_property(&controller, "Name").or_else(|| text_property(&storage, "Id"));
            controllers.add_controller(name.unwrap_or("Controller").to_owned(), controller);
        }
    }
}

/// Reads HPE's own storage tree, the only one of iLO 4. All its disks have the same name, so their location names them.
async fn read_smart_storage(
    batch: &RequestBatch<'_>,
    system: &Value,
    parts: &mut InventoryBuilder,
    controllers: &mut StorageControllers,
) {
    let smart_storage = match batch.follow_link(&hpe_properties(system)["Links"]["SmartStorage"]).await {
        Ok(Some(smart_storage)) => smart_storage,
        Ok(None) => return,
        Err(why) => {
            parts.mark_unknown(&[PartKind::Disk], &why);
            controllers.unread.get_or_insert_with(|| why.to_string());
            return;
        }
    };
    for collection in ["ArrayControllers", "HostBusAdapters"] {
        for mut controller in controllers.read_members(batch, &smart_storage["Links"][collection], parts).await {
            let first_drive = parts.resources.len();
            let drives = &controller["Links"]["PhysicalDrives"];
            for mut drive in parts.read_collection_or_mark_unknown(batch, &[PartKind::Disk], drives).await {
                let location = text_property(&drive, "Location").or_else(|| text_property(&drive, "Id"));
                drive["Name"] = format!("Drive {}", location.unwrap_or_default()).into();
                // The log tells equal bays apart by the slot of their controller.
                drive["ControllerLocation"] = controller["Location"].clone();
                parts.add_resource(PartKind::Disk, &drive, &["Name"]);
            }
            keep_own_health(&mut controller, &parts.resources[first_drive..]);
            let model = text_property(&controller, "Model").unwrap_or("Controller");
            let location = text_property(&controller, "Location").map(|location| format!(" in {location}"));
            controllers.add_controller(format!("{model}{}", location.unwrap_or_default()), controller);
        }
    }
}

/// Old BMCs have only this list, with a name and a health for each disk.
async fn read_simple_storage(batch: &RequestBatch<'_>, system: &Value, parts: &mut InventoryBuilder) {
    for storage in parts.read_collection_or_mark_unknown(batch, &[PartKind::Disk], &system["SimpleStorage"]).await {
        for device in parts.items_or_mark_unknown(PartKind::Disk, &storage["Devices"]) {
            parts.add_resource(PartKind::Disk, &device, &["Name"]);
        }
    }
}

/// iLO 5 lists disks and controllers in the standard tree and in its own. The first name stays, with the worse health.
fn merge_parts_listed_twice(builder: &mut ReadingsBuilder) {
    let mut merged: Vec<PartReading> = Vec::new();
    for part in std::mem::take(&mut builder.readings.parts) {
        let can_repeat = part.class != PartClass::Memory && part.serial.is_some();
        let is_same = |first: &&mut PartReading| {
            (can_repeat && first.class == part.class && first.serial == part.serial) || is_same_dead_disk(first, &part)
        };
        let is_in_same_place = |first: &&mut PartReading| {
            !part.identity.has_shared_serial || (part.identity.bay.is_some() && first.identity.bay == part.identity.bay)
        };
        let Some(first) = merged.iter_mut().filter(is_in_same_place).find(is_same) else {
            merged.push(part);
            continue;
        };
        for known in builder.known_parts.iter_mut().filter(|known| known.class == part.class && known.name == part.name)
        {
            known.name.clone_from(&first.name);
        }
        if worse_health(first.health, part.health) != first.health {
            first.health = part.health;
            first.text = part.text;
        }
        first.identity.bay = first.identity.bay.take().or(part.identity.bay);
        for (counter, value) in part.counters {
            first.counters.entry(counter).or_insert(value);
        }
    }
    builder.readings.parts = merged;
}

/// A dead disk may report no serial number. The bay alone is not enough, because each controller counts its own.
fn is_same_dead_disk(first: &PartReading, second: &PartReading) -> bool {
    let are_faulty_disks =
        [first, second].iter().all(|one| one.class == PartClass::Disk && readings::is_fault(one.health));
    let lacks_serial = first.serial.is_none() || second.serial.is_none();
    are_faulty_disks && lacks_serial && first.identity.bay.is_some() && first.identity.bay == second.identity.bay
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_disk_without_a_serial_number_is_merged_by_its_bay() {
        let mut builder = ReadingsBuilder::default();
        for (name, bay) in [("SSD", "box 1 bay 1"), ("Drive 2I:1:1", "box 1 bay 1"), ("Drive 2I:1:2", "box 1 bay 2")] {
            let mut disk = PartReading::new(PartClass::Disk, name, PartHealth::Critical, "");
            disk.identity.bay = Some(bay.to_owned());
            builder.readings.parts.push(disk);
        }
        merge_parts_listed_twice(&mut builder);
        let names: Vec<&str> = builder.readings.parts.iter().map(|disk| disk.name.as_str()).collect();
        assert_eq!(names, ["SSD", "Drive 2I:1:2"]);
    }
}
