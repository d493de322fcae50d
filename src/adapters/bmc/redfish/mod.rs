//! Reads one machine's Redfish resource tree (DMTF).
//!
//! Reading starts at the service root and goes to the system and all chassis. It continues with their subresources, in
//! both the old and the new schemas. A missing resource is no error, because no BMC has them all. If a resource is
//! unreadable, the parts of that kind are marked as unknown.

mod capture;
mod conditions;
mod controller_health;
mod details;
mod drive_places;
mod event_log;
mod firmware;
mod http;
mod identity;
mod locator_led;
mod overall_health;
mod parts;
mod power;
mod readings;
mod server_serials;
mod session;
mod summary;
mod temperatures;
mod thresholds;
mod vendor;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::{RedfishHttp, RequestBatch};
pub use http::{RedfishRequest, RedfishTransport};
use locator_led::LocatorLed;
use parts::InventoryBuilder;
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{BmcView, HardwarePart, LocateTarget, PartInventory, PartKey, PartKind};
use pitlane_model::on_off::OnOff;
use pitlane_net::tls::TlsTrust;
use reqwest::Url;
use serde_json::Value;
pub use session::log_out_of_all_bmcs;

use super::error::BmcError;
use super::{INVENTORY_TIMEOUT, STATUS_TIMEOUT};

/// The deadline for reading and writing an LED's resource. A step of the loop may take 75 s at most.
const LOCATE_TIMEOUT: Duration = Duration::from_secs(70);

/// How a BMC is reached over Redfish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedfishConfig {
    /// The base URL, such as `https://10.0.0.21`.
    pub url: Url,
    pub user: String,
    pub password: String,
    pub trust: TlsTrust,
    /// The system's ID, if the BMC lists several.
    pub system: Option<String>,
}

pub struct RedfishClient {
    http: RedfishHttp,
    system: Option<String>,
    leds: Mutex<LedCache>,
    layout: Mutex<Option<Arc<summary::MachineLayout>>>,
    known_parts: Mutex<event_log::KnownParts>,
    log_location: Mutex<Option<event_log::LogLocation>>,
}

/// Facts about the locator LEDs. They are cached because reading one drive's resource may take eleven seconds.
#[derive(Default)]
struct LedCache {
    /// The resource path of each LED.
    paths: BTreeMap<LocateTarget, String>,
    /// The state of each drive bay's LED in the last parts list.
    bays: BTreeMap<PartKey, OnOff>,
    /// The LEDs that pitlane has switched. Every read of the BMC's status reads each of them again.
    switched: BTreeSet<LocateTarget>,
}

impl RedfishClient {
    pub(super) fn new(config: RedfishConfig) -> Result<Self, BmcError> {
        let system = config.system.clone();
        Ok(Self::with_transport(Box::new(session::BmcConnection::shared_for(config)?), system))
    }

    /// Returns a client with a session of its own, whose requests do not queue behind a slow list of parts.
    pub(super) fn for_power_account(config: &RedfishConfig) -> Result<Self, BmcError> {
        let connection = session::BmcConnection::with_lock(config.clone(), Arc::default())?;
        Ok(Self::with_transport(Box::new(connection), config.system.clone()))
    }

    pub fn with_transport(transport: Box<dyn RedfishTransport>, system: Option<String>) -> Self {
        Self {
            http: RedfishHttp::new(transport),
            system,
            leds: Mutex::default(),
            layout: Mutex::default(),
            known_parts: Mutex::default(),
            log_location: Mutex::default(),
        }
    }

    /// # Errors
    /// See [`BmcError`]; there is no partial result.
    pub(super) async fn read_status(&self) -> Result<BmcView, BmcError> {
        let batch = self.http.begin_batch(STATUS_TIMEOUT);
        let tree = self.read_resource_tree(&batch).await?;
        let power = power::power_state_of(&tree.system);
        let mut lit = BTreeMap::new();
        let own = tree.chassis_path_and_led();
        let switched: Vec<_> = self.with_led_cache(|leds| {
            let bays = leds.bays.iter();
            lit.extend(bays.map(|(key, state)| (LocateTarget::Part(key.clone()), *state)));
            if let Some((path, led)) = own {
                lit.insert(LocateTarget::Chassis, led.state);
                leds.paths.insert(LocateTarget::Chassis, path);
            }
            let bays = leds.switched.iter().filter(|target| **target != LocateTarget::Chassis);
            bays.filter_map(|bay| Some((bay.clone(), leds.paths.get(bay)?.clone()))).collect()
        });
        for (target, path) in switched {
            match batch.get_resource(&path).await?.as_ref().and_then(LocatorLed::from_resource) {
                Some(led) => lit.insert(target, led.state),
                None => lit.remove(&target),
            };
        }
        Ok(BmcView { power, lit, possible_twin: None })
    }

    /// Reads the parts list. Kinds of part that cannot be read are marked as unknown in it.
    ///
    /// # Errors
    /// See [`BmcError`]; there is no partial result.
    pub(super) async fn read_inventory(&self) -> Result<PartInventory, BmcError> {
        let batch = self.http.begin_batch(INVENTORY_TIMEOUT);
        let tree = self.read_resource_tree(&batch).await?;
        let mut parts = InventoryBuilder::default();
        for unread in &tree.unread {
            parts.mark_unknown(&parts::part_kinds_in_chassis(&unread.id), &unread.why);
        }
        for chassis in &tree.chassis {
            add_chassis_as_board(chassis, &mut parts);
            parts::read_cooling(&batch, chassis, &mut parts).await;
            parts::read_power_supplies(&batch, chassis, &mut parts).await;
            parts::read_network_cards(&batch, chassis, &mut parts).await;
        }
        parts::read_system_parts(&batch, &tree.system, &mut parts).await;
        batch.fail_if_request_limits_exceeded()?;
        let (mut inventory, bays) = parts.into_inventory_and_bays();
        inventory.system_serials = server_serials::classify_serials(&tree.system, &tree.neighbours, &tree.chassis).own;
        inventory.system_model = firmware::parse_system(&tree.system).describe_model();
        self.with_led_cache(|leds| {
            leds.bays = bays.iter().filter_map(|(key, bay)| Some((key.clone(), bay.lit?))).collect();
            leds.paths.retain(|target, _| *target == LocateTarget::Chassis);
            leds.paths.extend(bays.into_iter().map(|(key, bay)| (LocateTarget::Part(key), bay.path)));
        });
        Ok(inventory)
    }

    /// # Errors
    /// See [`BmcError`]; after a timeout the LED may have been switched anyway.
    pub(crate) async fn switch_locator_led(&self, target: &LocateTarget, state: OnOff) -> Result<(), BmcError> {
        let batch = self.http.begin_batch(LOCATE_TIMEOUT);
        let no_led = || BmcError::NoLocatorLed(target.to_string());
        let path = match (self.with_led_cache(|leds| leds.paths.get(target).cloned()), target) {
            (Some(path), _) => path,
            (None, LocateTarget::Chassis) => {
                self.read_resource_tree(&batch).await?.chassis_path_and_led().ok_or_else(no_led)?.0
            }
            (None, LocateTarget::Part(_)) => return Err(no_led()),
        };
        let (resource, tag) = batch.get_resource_with_etag(&path).await?.ok_or_else(no_led)?;
        let led = LocatorLed::from_resource(&resource).ok_or_else(no_led)?;
        self.with_led_cache(|leds| leds.switched.insert(target.clone()));
        if led.state == state {
            return Ok(());
        }
        batch.patch_resource(&path, &led.patch_body_for_state(state), tag).await
    }

    fn with_led_cache<T>(&self, action: impl FnOnce(&mut LedCache) -> T) -> T {
        action(&mut self.leds.lock_ignoring_poison())
    }

    async fn read_resource_tree(&self, batch: &RequestBatch<'_>) -> Result<ResourceTree, BmcError> {
        let mut tree = self.read_partial_resource_tree(batch).await?;
        // Dell's BMCs answer 503 for an enclosure without drives.
        match tree.unread.iter().position(|chassis| !chassis.why.is_single_resource_error()) {
            Some(failed) => Err(tree.unread.swap_remove(failed).why),
            None => Ok(tree),
        }
    }

    /// Reads the system, and as many of the chassis as possible.
    async fn read_partial_resource_tree(&self, batch: &RequestBatch<'_>) -> Result<ResourceTree, BmcError> {
        let missing = |what: &str| BmcError::BadResponse(format!("it has no {what}"));
        let root = batch.get_resource(ROOT).await?.ok_or_else(|| missing("service root"))?;
        let systems = batch.collection_members(&root["Systems"]).await?;
        let mut chassis = Vec::new();
        let mut unread = Vec::new();
        let listed = batch.read_each_member_with_id(&root["Chassis"]).await;
        for (id, answer) in listed.unwrap_or_else(|why| vec![(String::new(), Err(why))]) {
            match answer {
                Ok(resource) => chassis.push(resource),
                Err(why) => unread.push(UnreadChassis { id, why }),
            }
        }
        let named = |system: &Value| self.system.as_deref().is_none_or(|id| system["Id"].as_str() == Some(id));
        let (mut mine, neighbours): (Vec<Value>, Vec<Value>) = systems.into_iter().partition(named);
        match (mine.pop(), mine.len()) {
            (Some(system), 0) => Ok(ResourceTree { root, system, neighbours, chassis, unread }),
            (None, _) => Err(missing("such system")),
            (Some(_), others) => Err(BmcError::SeveralSystems(others + 1)),
        }
    }
}

/// The service root; all other resources are reached by following its links.
const ROOT: &str = "/redfish/v1/";

/// Returns every request that pitlane can send to a BMC over Redfish.
pub(super) fn list_possible_redfish_calls() -> Vec<ExternalCall> {
    let call =
        |method, path: String, effect, needs| ExternalCall::new(ExternalSystem::Bmc, method, path, effect, needs);
    let change =
        call(http::CHANGE, format!("{ROOT}LINK"), CallEffect::Change, "an operator's role; only with respond.locate");
    let session_calls = [session::SESSIONS, session::OLD_SESSIONS].into_iter().flat_map(|sessions| {
        let login = call(session::LOG_IN, sessions.to_owned(), CallEffect::Read, "a reader's role");
        let logout = call(session::LOG_OUT, format!("{sessions}/ID"), CallEffect::Read, "a reader's role");
        [ExternalCall { parameters: vec!["UserName".to_owned(), "Password".to_owned()], ..login }, logout]
    });
    let resource_calls = [
        ExternalCall {
            parameters: vec!["$expand".to_owned(), "$skip".to_owned()],
            ..call(http::READ, format!("{ROOT}LINK"), CallEffect::Read, "a reader's role")
        },
        ExternalCall {
            parameters: vec![locator_led::CURRENT_PROPERTY.to_owned(), locator_led::DEPRECATED_PROPERTY.to_owned()],
            ..change
        },
        power::describe_power_call(),
    ];
    resource_calls.into_iter().chain(session_calls).collect()
}

/// The top-level resources of one machine.
struct ResourceTree {
    root: Value,
    system: Value,
    /// The BMC's other systems.
    neighbours: Vec<Value>,
    chassis: Vec<Value>,
    /// The chassis whose own resource cannot be read.
    unread: Vec<UnreadChassis>,
}

struct UnreadChassis {
    id: String,
    why: BmcError,
}

impl ResourceTree {
    /// Returns the path and the LED of its first own chassis that has one, or else of the system.
    fn chassis_path_and_led(&self) -> Option<(String, LocatorLed)> {
        let is_own = |chassis: &&Value| {
            let systems = chassis["Links"]["ComputerSystems"].as_array().map(Vec::as_slice);
            self.neighbours.is_empty()
                || matches!(systems, Some([only]) if only["@odata.id"] == self.system["@odata.id"])
        };
        let all = self.chassis.iter().filter(is_own).chain([&self.system]);
        all.filter_map(|it| Some((it["@odata.id"].as_str()?.to_owned(), LocatorLed::from_resource(it)?))).next()
    }
}

fn add_chassis_as_board(chassis: &Value, parts: &mut InventoryBuilder) {
    let id = chassis["Id"].as_str().unwrap_or("chassis");
    // A chassis reports the worst health of anything inside it. That is ignored, because each part reports its own.
    parts.add_part(PartKind::Board, id, HardwarePart { good: None, ..parts::part_from_resource(chassis) });
}
