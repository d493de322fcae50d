//! Redfish: what DMTF's tree of resources says of one machine.
//!
//! Flow: service root → the one system and all chassis → what hangs on them, old and new shapes of it. A resource that
//! is not there is no error: no controller has all of them. One that cannot be read leaves its kind of part unknown. Basic
//! authentication and no sessions: a session of a process that died stays, and a controller has a handful of them.

mod http;
mod lamp;
mod parts;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use http::{Http, Round};
use lamp::Lamp;
use parts::Parts;
use pitlane_model::observed::{BmcView, Inventory, LocateTarget, Part, PartKey, PartKind};
use pitlane_model::reach::{Call, Effect, System};
use pitlane_model::step::Switch;
use pitlane_net::tls::Trust;
use reqwest::Url;
use serde_json::Value;

use super::error::BmcError;
use super::{LIST_MAX, VIEW_MAX};

/// A lamp's page is read and written; a step of the loop takes 75 s at most.
const LOCATE_MAX: Duration = Duration::from_secs(70);

/// How a controller is reached.
#[derive(Clone, Debug)]
pub struct RedfishConfig {
    /// `https://10.0.0.21`
    pub url: Url,
    pub user: String,
    pub password: String,
    pub trust: Trust,
    /// The system's id, where a controller shows several.
    pub system: Option<String>,
}

pub(super) struct Redfish {
    http: Http,
    system: Option<String>,
    lamps: Mutex<Lamps>,
}

/// What is known of locate LEDs without asking: a drive's page may take eleven seconds.
#[derive(Default)]
struct Lamps {
    /// Where they are.
    paths: BTreeMap<LocateTarget, String>,
    /// The bays' as the last list of parts had them.
    bays: BTreeMap<PartKey, Switch>,
    /// Switched by us, so worth a look of their own.
    switched: BTreeSet<LocateTarget>,
}

impl Redfish {
    pub fn new(config: RedfishConfig) -> Result<Self, BmcError> {
        let system = config.system.clone();
        Ok(Self { http: Http::new(config)?, system, lamps: Mutex::default() })
    }

    /// # Errors
    /// See [`BmcError`]; nothing is known then.
    pub async fn look(&self) -> Result<BmcView, BmcError> {
        in_time(VIEW_MAX, async {
            let round = self.http.round();
            let tree = self.tree(&round).await?;
            let power = match tree.system["PowerState"].as_str() {
                Some("On") => Some(Switch::On),
                Some("Off") => Some(Switch::Off),
                _ => None,
            };
            let mut lit = BTreeMap::new();
            let own = tree.lamp();
            let switched: Vec<_> = self.lamps(|lamps| {
                let bays = lamps.bays.iter();
                lit.extend(bays.map(|(key, state)| (LocateTarget::Part(key.clone()), *state)));
                if let Some((path, lamp)) = own {
                    lit.insert(LocateTarget::Chassis, lamp.state);
                    lamps.paths.insert(LocateTarget::Chassis, path);
                }
                let bays = lamps.switched.iter().filter(|target| **target != LocateTarget::Chassis);
                bays.filter_map(|bay| Some((bay.clone(), lamps.paths.get(bay)?.clone()))).collect()
            });
            for (target, path) in switched {
                match round.get(&path).await?.as_ref().and_then(Lamp::of) {
                    Some(lamp) => lit.insert(target, lamp.state),
                    None => lit.remove(&target),
                };
            }
            Ok(BmcView { power, lit })
        })
        .await
    }

    /// Kinds of parts that cannot be read are named in the list.
    ///
    /// # Errors
    /// See [`BmcError`]; nothing is known then.
    pub async fn inventory(&self) -> Result<Inventory, BmcError> {
        in_time(LIST_MAX, async {
            let round = self.http.round();
            let tree = self.tree(&round).await?;
            let mut parts = Parts::default();
            for unread in &tree.unread {
                parts.unseen(&parts::of_chassis(&unread.id), &unread.why);
            }
            for chassis in &tree.chassis {
                board(chassis, &mut parts);
                parts::cooling(&round, chassis, &mut parts).await;
                parts::power(&round, chassis, &mut parts).await;
                parts::cards(&round, chassis, &mut parts).await;
            }
            parts::inside(&round, &tree.system, &mut parts).await;
            round.goes_on()?;
            let (mut inventory, bays) = parts.whole();
            inventory.system_serials = parts::system_serials(&tree.system);
            self.lamps(|lamps| {
                lamps.bays = bays.iter().filter_map(|(key, bay)| Some((key.clone(), bay.lit?))).collect();
                lamps.paths.retain(|target, _| *target == LocateTarget::Chassis);
                lamps.paths.extend(bays.into_iter().map(|(key, bay)| (LocateTarget::Part(key), bay.path)));
            });
            Ok(inventory)
        })
        .await
    }

    /// # Errors
    /// See [`BmcError`]; after a deadline it may have happened.
    pub async fn locate(&self, target: &LocateTarget, to: Switch) -> Result<(), BmcError> {
        in_time(LOCATE_MAX, async {
            let round = self.http.round();
            let no_lamp = || BmcError::NoLamp(target.to_string());
            let path = match (self.lamps(|lamps| lamps.paths.get(target).cloned()), target) {
                (Some(path), _) => path,
                (None, LocateTarget::Chassis) => self.tree(&round).await?.lamp().ok_or_else(no_lamp)?.0,
                (None, LocateTarget::Part(_)) => return Err(no_lamp()),
            };
            let (resource, tag) = round.get_tagged(&path).await?.ok_or_else(no_lamp)?;
            let lamp = Lamp::of(&resource).ok_or_else(no_lamp)?;
            self.lamps(|lamps| lamps.switched.insert(target.clone()));
            if lamp.state == to {
                return Ok(());
            }
            round.patch(&path, &lamp.words(to), tag).await
        })
        .await
    }

    fn lamps<T>(&self, with: impl FnOnce(&mut Lamps) -> T) -> T {
        with(&mut self.lamps.lock().unwrap_or_else(PoisonError::into_inner))
    }

    async fn tree(&self, round: &Round<'_>) -> Result<Tree, BmcError> {
        let missing = |what: &str| BmcError::Garbled(format!("it has no {what}"));
        let root = round.get(ROOT).await?.ok_or_else(|| missing("service root"))?;
        let systems = round.members(&root["Systems"]).await?;
        let (mut chassis, mut unread) = (Vec::new(), Vec::new());
        for (id, answer) in round.named(&root["Chassis"]).await? {
            match answer {
                Ok(resource) => chassis.push(resource),
                // Dell's controllers answer 503 for an enclosure without drives.
                Err(why) if why.is_about_one_page() => unread.push(Unread { id, why }),
                Err(why) => return Err(why),
            }
        }
        let named =
            |system: &Value| self.system.as_deref().is_none_or(|id| system["Id"].as_str() == Some(id));
        let mut mine: Vec<Value> = systems.into_iter().filter(named).collect();
        match (mine.pop(), mine.len()) {
            (Some(system), 0) => Ok(Tree { system, chassis, unread }),
            (None, _) => Err(missing("such system")),
            (Some(_), others) => Err(BmcError::Systems(others + 1)),
        }
    }
}

/// Where a controller's tree begins; everything else is reached by its links.
const ROOT: &str = "/redfish/v1/";

/// What pitlane can say to a controller that speaks Redfish.
pub fn statement() -> Vec<Call> {
    let call = |method, path: String, effect, needs| Call::new(System::Bmc, method, path, effect, needs);
    let change = call(
        http::CHANGE,
        format!("{ROOT}LINK"),
        Effect::Change,
        "an operator's role; only with respond.locate",
    );
    vec![
        call(http::READ, format!("{ROOT}LINK"), Effect::Read, "a reader's role"),
        Call { parameters: vec![lamp::NEW_WORD.to_owned(), lamp::OLD_WORD.to_owned()], ..change },
    ]
}

/// Where everything hangs.
struct Tree {
    system: Value,
    chassis: Vec<Value>,
    /// Chassis whose own page cannot be read.
    unread: Vec<Unread>,
}

struct Unread {
    id: String,
    why: BmcError,
}

impl Tree {
    /// The first that has a lamp: a chassis, else the system. With its path.
    fn lamp(&self) -> Option<(String, Lamp)> {
        let all = self.chassis.iter().chain([&self.system]);
        all.filter_map(|it| Some((it["@odata.id"].as_str()?.to_owned(), Lamp::of(it)?))).next()
    }
}

fn board(chassis: &Value, parts: &mut Parts) {
    let id = chassis["Id"].as_str().unwrap_or("chassis");
    // Its health is the worst of anything inside; what is inside tells its own.
    parts.add(PartKind::Board, id, Part { good: None, ..parts::part(chassis) });
}

async fn in_time<T>(
    limit: Duration,
    answer: impl Future<Output = Result<T, BmcError>>,
) -> Result<T, BmcError> {
    tokio::time::timeout(limit, answer).await.map_err(|_| BmcError::TooSlow(limit))?
}
