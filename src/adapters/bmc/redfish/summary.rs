//! Reads what the monitor asks for at every poll: overall health, fans, temperatures and power supplies.
//!
//! The links to them are remembered, so most BMCs get three requests: the system, `Thermal` and `Power`.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::observed::PartKind;
use serde_json::Value;
use tokio::time::Instant;

use super::RedfishClient;
use super::conditions::with_reasons;
use super::http::RequestBatch;
use super::overall_health::overall_health;
use super::parts::{self, InventoryBuilder};
use super::readings::{self, ReadingsBuilder};
use super::temperatures::complete_temperatures;
use super::vendor::BmcVendor;
use crate::bmc::error::BmcError;

/// Two resources that never arrive take a minute, and the rest is still read after one.
const SUMMARY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long links are remembered. A firmware update may add or move resources.
const LAYOUT_MAX_AGE: Duration = Duration::from_secs(3600);
const CHASSIS_LINKS: [&str; 5] = ["Thermal", "ThermalSubsystem", "Power", "PowerSubsystem", "Sensors"];
pub(super) const SUMMARY_CLASSES: [PartClass; 3] = [PartClass::Fan, PartClass::PowerSupply, PartClass::Temperature];

/// Where one machine's resources are.
pub(super) struct MachineLayout {
    pub vendor: BmcVendor,
    pub expand: Option<&'static str>,
    pub managers: Value,
    system_path: String,
    /// Each chassis, reduced to its [`CHASSIS_LINKS`].
    chassis: Vec<Value>,
    /// The same for the chassis that have another system's ID, but no link that says whose they are.
    neighbour_chassis: Vec<Value>,
    /// The chassis that could not be read: their kinds of part, and why.
    unread: Vec<(Vec<PartKind>, BmcError)>,
    found_at: Instant,
    /// The classes that the last summary could not read or find. If others fail, the links may have changed.
    unread_classes: Mutex<Option<BTreeSet<PartClass>>>,
}

impl RedfishClient {
    /// # Errors
    /// The system's own resource cannot be read. Other failures are listed in the result.
    pub async fn read_summary(&self) -> Result<PartReadings, BmcError> {
        let mut batch = self.http.begin_batch(SUMMARY_TIMEOUT);
        let (layout, mut system) = self.read_system(&mut batch).await?;
        let mut builder = ReadingsBuilder::from_inventory(read_chassis_parts(&batch, &layout).await);
        let is_fan_suspect = |part: &PartReading| part.class == PartClass::Fan && readings::is_fault(part.health);
        // The server may have been switched off since its power state was read.
        if builder.readings.parts.iter().any(is_fan_suspect)
            && !readings::is_powered_off(&system)
            && let Ok(Some(current)) = batch.get_resource(&layout.system_path).await
        {
            system = current;
        }
        if readings::is_powered_off(&system) {
            builder.excuse_standstill(&[PartClass::Fan, PartClass::PowerSupply], |_| true);
            builder.excuse_standstill(&[PartClass::Temperature], |health| health == PartHealth::Absent);
        }
        builder.readings.parts.push(with_reasons(overall_health(&system), &system));
        let mut unread: BTreeSet<PartClass> = builder.readings.unread.keys().copied().collect();
        unread.extend(SUMMARY_CLASSES.into_iter().filter(|class| !builder.lists_class(*class)));
        let before = layout.unread_classes.lock_ignoring_poison().replace(unread.clone());
        if before.is_some_and(|before| !unread.is_subset(&before)) {
            self.forget_layout();
        }
        self.known_parts
            .lock_ignoring_poison()
            .update(&[SUMMARY_CLASSES.as_slice(), &[PartClass::System]].concat(), &builder);
        Ok(builder.readings)
    }

    /// Reads the system's resource by its remembered link, or else finds it from the service root.
    pub(super) async fn read_system(
        &self,
        batch: &mut RequestBatch<'_>,
    ) -> Result<(Arc<MachineLayout>, Value), BmcError> {
        let remembered = self.layout.lock_ignoring_poison().clone();
        if let Some(layout) = remembered.filter(|layout| layout.found_at.elapsed() < LAYOUT_MAX_AGE) {
            // Until the BMC answers again it is asked for its root, which has a shorter deadline.
            if let Some(system) = batch.get_resource(&layout.system_path).await.inspect_err(|_| self.forget_layout())? {
                batch.expand = layout.expand;
                return Ok((layout, system));
            }
        }
        let tree = self.read_partial_resource_tree(batch).await?;
        let no_path = || BmcError::BadResponse("its system has no @odata.id".to_owned());
        let system_path = tree.system["@odata.id"].as_str().ok_or_else(no_path)?.to_owned();
        let vendor = BmcVendor::of_machine(&tree.root, &tree.system);
        let unread = tree.unread.into_iter().map(|chassis| (parts::part_kinds_in_chassis(&chassis.id), chassis.why));
        let (neighbour_chassis, own_chassis): (Vec<Value>, Vec<Value>) =
            tree.chassis.into_iter().partition(|chassis| is_named_after_neighbour(chassis, &tree.neighbours));
        let layout = Arc::new(MachineLayout {
            vendor,
            expand: vendor.expand_query(&tree.root),
            managers: tree.root["Managers"].clone(),
            chassis: links_of_own_chassis(&own_chassis, &system_path),
            neighbour_chassis: links_of_own_chassis(&neighbour_chassis, &system_path),
            system_path,
            unread: unread.filter(|(kinds, _)| kinds.contains(&PartKind::Fan)).collect(),
            found_at: Instant::now(),
            unread_classes: Mutex::default(),
        });
        *self.layout.lock_ignoring_poison() = layout.unread.is_empty().then(|| Arc::clone(&layout));
        batch.expand = layout.expand;
        Ok((layout, tree.system))
    }

    fn forget_layout(&self) {
        *self.layout.lock_ignoring_poison() = None;
    }
}

/// A bare number says nothing, because chassis and systems are counted separately.
fn is_named_after_neighbour(chassis: &Value, neighbours: &[Value]) -> bool {
    let has_name = chassis["Id"].as_str().is_some_and(|id| id.parse::<u32>().is_err());
    let is_linked = chassis["Links"]["ComputerSystems"][0].is_object();
    has_name && !is_linked && neighbours.iter().any(|system| system["Id"] == chassis["Id"])
}

/// Leaves out the chassis of a BMC's other systems, and those that only repeat the links of another.
fn links_of_own_chassis(all_chassis: &[Value], system_path: &str) -> Vec<Value> {
    let is_own_system = |link: &Value| {
        link["@odata.id"].as_str().map(|path| path.trim_end_matches('/')) == Some(system_path.trim_end_matches('/'))
    };
    let mut own = Vec::new();
    for chassis in all_chassis {
        let systems = chassis["Links"]["ComputerSystems"].as_array().filter(|systems| !systems.is_empty());
        let links: Value =
            CHASSIS_LINKS.into_iter().filter_map(|name| Some((name, chassis.get(name)?.clone()))).collect();
        if systems.is_none_or(|systems| systems.iter().any(is_own_system)) && !own.contains(&links) {
            own.push(links);
        }
    }
    own
}

async fn read_chassis_parts(batch: &RequestBatch<'_>, layout: &MachineLayout) -> InventoryBuilder {
    let mut parts = InventoryBuilder::default();
    for (kinds, why) in &layout.unread {
        parts.mark_unknown(kinds, why);
    }
    for chassis in &layout.chassis {
        let first = parts.resources.len();
        parts::read_cooling(batch, chassis, &mut parts).await;
        parts::read_power_supplies(batch, chassis, &mut parts).await;
        complete_temperatures(batch, chassis, first, &mut parts).await;
    }
    // A neighbour's fans and power supplies may serve a server that lists none. Its temperatures are its own.
    let own_count = parts.resources.len();
    for chassis in &layout.neighbour_chassis {
        parts::read_cooling(batch, chassis, &mut parts).await;
        parts::read_power_supplies(batch, chassis, &mut parts).await;
    }
    let of_neighbours = parts.resources.split_off(own_count);
    let present = parts.resources.iter().filter(|(_, resource)| !parts::is_part_absent(resource));
    let own_kinds: BTreeSet<PartKind> = present.map(|(key, _)| key.kind).collect();
    let foreign = of_neighbours.iter().filter(|(key, _)| own_kinds.contains(&key.kind));
    parts.neighbour_paths = foreign.filter_map(|(_, part)| part["@odata.id"].as_str().map(str::to_owned)).collect();
    parts.resources.extend(of_neighbours.into_iter().filter(|(key, _)| key.kind != PartKind::Sensor));
    parts
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_chassis_without_links_belongs_to_the_system_with_its_name() {
        let neighbours = [json!({"Id": "Node1"}), json!({"Id": "1"})];
        for (chassis, expected) in [
            (json!({"Id": "Node1"}), true),
            (json!({"Id": "Enclosure"}), false),
            (json!({"Id": "1"}), false),
            (json!({"Id": "Node1", "Links": {"ComputerSystems": [{"@odata.id": "/Systems/Node0"}]}}), false),
        ] {
            assert_eq!(is_named_after_neighbour(&chassis, &neighbours), expected, "{chassis}");
        }
    }
}
