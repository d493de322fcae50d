//! Chooses who lists the backups of each storage, and adds those lists to a survey. The first source that applies is
//! used:
//!
//! 1. Proxmox's API, if the token may see all backups on the storage. The survey already has that list.
//! 2. The Backup Server, if the configuration has a token for it.
//! 3. The helper.
//!
//! If the chosen source fails, the list is unknown. The next one is not tried, because that would hide a broken token.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{
    BackupDatastore, BackupListOrigin, BackupListing, BackupSource, NodeSurvey, StorageDefinition, TokenPrivileges,
    storage_name_of_volume,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use pitlane_ports::{BackupServerPort, Clock, HelperPort};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::Ports;

/// The time for each list outside a turn. The helper gives Proxmox 120 s, and its error says more than a time-out.
pub(super) const LONG_LIST_TIMEOUT: Duration = Duration::from_secs(125);
/// Most lists are those of the nodes' local storages, so this is about one call for each node.
const LISTS_AT_ONCE: usize = 16;

/// A storage's name and, for a local one, its node.
type ListKey = (String, Option<NodeName>);
type SharedListing = Arc<OnceCell<(Time, Result<BackupListing, PortError>)>>;

/// Reads each list at most once, however many surveys it completes. Create one for each set of surveys.
pub struct BackupLister {
    helper: Option<Arc<dyn HelperPort>>,
    server: Option<Arc<dyn BackupServerPort>>,
    clock: Arc<dyn Clock>,
    listings: Mutex<BTreeMap<ListKey, SharedListing>>,
}

/// When the lists are given up.
#[derive(Clone, Copy)]
pub enum BackupListLimit {
    EachWithin(Duration),
    AllUntil(Instant),
}

enum ChosenSource<'a> {
    Server(&'a dyn BackupServerPort, BackupDatastore),
    /// With the nodes to ask, in order.
    Helper(&'a dyn HelperPort, Vec<NodeName>),
}

impl BackupLister {
    pub fn new(
        helper: Option<Arc<dyn HelperPort>>,
        server: Option<Arc<dyn BackupServerPort>>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { helper, server, clock, listings: Mutex::default() }
    }

    pub fn from_ports(ports: &Ports) -> Self {
        Self::new(ports.helper.clone(), ports.backup_server.clone(), ports.clock.clone())
    }

    pub(super) fn has_sources(&self) -> bool {
        self.helper.is_some() || self.server.is_some()
    }

    /// Replaces the lists in the survey of `node` that Proxmox's API does not show in full. `is_avoided` names the nodes
    /// that are asked only if no other has the storage. Returns the storages that keep the API's list although another
    /// source was asked, each with the reason.
    pub async fn complete_survey(
        &self,
        survey: &mut NodeSurvey,
        node: &NodeName,
        privileges: &TokenPrivileges,
        is_avoided: impl Fn(&NodeName) -> bool,
        limit: BackupListLimit,
    ) -> BTreeMap<String, PortError> {
        let mut unused = BTreeMap::new();
        let Seen::Known { value: stores, .. } = &mut survey.stores else { return unused };
        let mut online: Vec<&NodeName> = survey.machines.keys().collect();
        online.sort_by_key(|member| is_avoided(member));
        let mut reads = Vec::new();
        for (name, store) in stores.iter().filter(|(_, store)| store.backups != Seen::NotAsked) {
            let storage = storage_name_of_volume(name);
            if let Some(source) = self.choose_source(storage, store, node, &online, privileges) {
                reads.push(self.read_list(name.clone(), store.shared, source, limit));
            }
        }
        let lists: Vec<_> = stream::iter(reads).buffer_unordered(LISTS_AT_ONCE).collect().await;
        for (name, source, at, listing) in lists {
            let Some(store) = stores.get_mut(&name) else { continue };
            (store.backups, store.origin) = match listing {
                Ok(BackupListing { backups, unreadable_groups }) => {
                    (Seen::known(backups, at), BackupListOrigin { source, unreadable_groups })
                }
                Err(why) if is_api_list_kept(store, source, &why) => {
                    unused.insert(name, why);
                    continue;
                }
                Err(why) => (why.into(), BackupListOrigin { source, unreadable_groups: 0 }),
            };
        }
        unused
    }

    /// Returns `None` if the list stays with Proxmox's API.
    fn choose_source(
        &self,
        storage: &str,
        store: &StorageDefinition,
        node: &NodeName,
        online: &[&NodeName],
        privileges: &TokenPrivileges,
    ) -> Option<ChosenSource<'_>> {
        if privileges.may_list_all_backups(storage) {
            return None;
        }
        if let Some((server, datastore)) = self.server.as_deref().zip(store.datastore.as_ref())
            && server.has_token_for(datastore)
        {
            return Some(ChosenSource::Server(server, datastore.clone()));
        }
        // A local storage that several nodes have stands for the surveyed node's own.
        let is_own = !store.shared && store.nodes.len() != 1;
        let having =
            online.iter().copied().filter(|&member| store.is_available_on(member) && (!is_own || member == node));
        let nodes: Vec<NodeName> = having.cloned().collect();
        // Without an online node, the survey already says that the list is unknown.
        let helper = self.helper.as_deref().filter(|_| !nodes.is_empty())?;
        Some(ChosenSource::Helper(helper, nodes))
    }

    async fn read_list(
        &self,
        name: String,
        is_shared: bool,
        chosen: ChosenSource<'_>,
        limit: BackupListLimit,
    ) -> (String, BackupSource, Time, Result<BackupListing, PortError>) {
        let storage = storage_name_of_volume(&name).to_owned();
        let (source, owner) = match &chosen {
            ChosenSource::Server(..) => (BackupSource::BackupServer, None),
            ChosenSource::Helper(_, nodes) => (BackupSource::Helper, nodes.first().filter(|_| !is_shared).cloned()),
        };
        let shared = Arc::clone(self.listings.lock_ignoring_poison().entry((storage.clone(), owner)).or_default());
        let (at, listing) = shared.get_or_init(|| self.ask_source(&storage, &chosen, limit)).await.clone();
        (name, source, at, listing)
    }

    async fn ask_source(
        &self,
        storage: &str,
        chosen: &ChosenSource<'_>,
        limit: BackupListLimit,
    ) -> (Time, Result<BackupListing, PortError>) {
        let at = self.clock.now();
        let timeout = match limit {
            BackupListLimit::EachWithin(timeout) => timeout,
            BackupListLimit::AllUntil(until) => until.saturating_duration_since(Instant::now()),
        };
        if timeout.is_zero() {
            return (at, Err(PortError::TooSlow("the nodes' other answers left no time to list them".to_owned())));
        }

        let listing = match chosen {
            ChosenSource::Server(server, datastore) => server.list_backups(storage, datastore, timeout).await,
            ChosenSource::Helper(helper, nodes) => {
                let backups = helper.list_backups(storage, nodes, timeout).await;
                backups.map(|backups| BackupListing { backups, unreadable_groups: 0 })
            }
        };
        (at, listing)
    }
}

/// A helper that is missing or too old is no source at all. And the backups that the API shows for some guests exist,
/// whatever the other source says; the other guests' backups count as unknown for lack of privileges.
fn is_api_list_kept(store: &StorageDefinition, source: BackupSource, why: &PortError) -> bool {
    (source == BackupSource::Helper && matches!(why, PortError::NotConfigured(_)))
        || store.backups.last_value().is_some_and(|backups| !backups.is_empty())
}
