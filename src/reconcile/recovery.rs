//! Keeps the guests' recovery info up to date in a background task. It reads one guest at a time, so that a turn always
//! finds a free connection to each member.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use pitlane_decide::recovery::{self, CardCache, CatalogReadPlan, CatalogReadings};
use pitlane_model::observed::{ClusterSnapshot, Observed, PowerState, ReadPlan};
use pitlane_model::record::RecordFilter;
use pitlane_model::recovery::{GuestRecoveryInfo, RecoveryCatalog, RecoveryQuery, RecoveryView};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::status_page::StatusPost;
use pitlane_model::time::{Time, is_within_last};
use pitlane_ports::RecordPort;

use super::{Ports, Reconciler, observe};

/// The catalog is renewed, or loaded from the store, at most this often. During a drain the guest list changes in every
/// turn.
const RENEWAL_INTERVAL_MIN: Duration = Duration::from_secs(50);

/// A guest with less uptime may be a new guest that looks the same in the guest list. Longer than the interval of quiet
/// turns.
const JUST_STARTED_SECS: u64 = 120;

/// When the recovery catalog was last renewed, and a hash of the guest list at that time.
#[derive(Default)]
pub(super) struct LastRenewal {
    renewed: Option<(Time, u64)>,
    /// The time of the last outage request for which the backups were read.
    request: Option<Time>,
    cards: CardCache,
}

impl Reconciler {
    /// Reads the recovery info that is due, or whose guest has changed in the last turn's guest list.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn renew_recovery_catalog(&self) -> Result<(), PortError> {
        let (inputs, snapshot) = (self.current_inputs(), Arc::clone(&self.snapshot.borrow()));
        let (world, rules, now) = (&inputs.ports, &inputs.rules, snapshot.observed.at);
        let Some(cluster) =
            snapshot.observed.pve.first.last_value().filter(|cluster| cluster.quorate && rules.recovery.enabled)
        else {
            return Ok(());
        };
        let (mut last, listed) = (self.recovery_refresh.lock().await, guest_list_hash(cluster, &snapshot.state));
        let due = CatalogReadPlan::is_copy_poll_due(snapshot.state.card_counts.read_at, &snapshot.state, now);
        let request = recovery::backups_requested_at(&snapshot.state);
        let is_new = |newest: Option<Time>, served: Option<Time>| newest.is_some() && newest != served;
        let can_wait =
            |(at, before): (Time, u64)| is_within_last(now, at, RENEWAL_INTERVAL_MIN) || (before == listed && !due);
        if !is_new(request, last.request) && last.renewed.is_some_and(can_wait) {
            return Ok(());
        }
        last.renewed = Some((now, listed));
        last.request = request;
        let catalog = load_recovery_catalog(&*world.records).await?;
        let readings = {
            let is_overtaken = || is_new(recovery::backups_requested_at(&self.snapshot.borrow().state), request);
            let due = CatalogReadPlan::new(&catalog, cluster, &snapshot.state, now);
            read_recovery_info(world, due, cluster, &snapshot.state, is_overtaken).await
        };
        // Load the state again: an outage may have begun during the reads.
        let state = self.store_cache.load_state(world).await?;
        let (rules, mut cards) = (rules.clone(), std::mem::take(&mut last.cards));
        let (decision, cards) = run_on_blocking_thread(move || {
            let seen = &snapshot.observed;
            (recovery::decide_catalog_update(&catalog, readings, &state, seen, &rules, &mut cards), cards)
        })
        .await?;
        last.cards = cards;
        if !decision.records.is_empty() {
            world.store.commit(&decision, now).await.map_err(|why| PortError::Refused(why.to_string()))?;
            crate::turn::log_journal_entries(&decision.notes);
            self.delivery.notify_one();
            if request.is_some() {
                self.wake.notify_one();
            }
        }
        Ok(())
    }

    /// Answers a recovery query, from the last turn's observation if that is still fresh.
    pub(super) async fn show_recovery(&self, query: RecoveryQuery) -> Result<RecoveryView, PortError> {
        let (inputs, snapshot) = (self.current_inputs(), Arc::clone(&self.snapshot.borrow()));
        // Leave Alertmanager out: a recovery plan needs no alerts, and polling them would write to the store.
        let (world, rules) = (&Ports { alarms: None, ..inputs.ports.for_reading() }, &inputs.rules);
        let (state, mut seen) = (self.store_cache.load_state(world).await?, snapshot.observed.clone());
        if !is_within_last(world.clock.now(), seen.at, rules.limits.fresh_for.0) {
            let mut read_plan = ReadPlan::default();
            recovery::plan_outage_reads(&state, &mut read_plan);
            seen = match query.node {
                Some(_) => observe::observe_all(world, rules, &read_plan, &state, &seen).await?,
                None => Observed { at: world.clock.now(), ..seen },
            };
        }
        let catalog = load_recovery_catalog(&*world.records).await?;
        run_on_blocking_thread(move || recovery::build_recovery_view(&query, &catalog, &state, &seen, &inputs.rules))
            .await
    }

    /// Renews the recovery catalog after each turn, for as long as turns run.
    pub async fn maintain_recovery_catalog(&self) {
        let mut turns = self.subscribe_snapshots();
        while turns.changed().await.is_ok() {
            if let Err(error) = self.renew_recovery_catalog().await {
                tracing::warn!("the guests' wills cannot be renewed: {error}");
            }
        }
    }
}

/// Computing the cards of thousands of guests would block the thread that runs the turns for too long.
async fn run_on_blocking_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, PortError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|why| PortError::BadResponse(format!("the cards cannot be made: {why}")))
}

fn guest_list_hash(cluster: &ClusterSnapshot, state: &StoredState) -> u64 {
    let mut hasher = DefaultHasher::new();
    for (id, row) in &cluster.guests {
        (
            id,
            &row.node,
            &row.name,
            row.memory,
            row.ha,
            row.power == PowerState::Running,
            row.uptime < JUST_STARTED_SECS,
            row.lock.as_ref().filter(|lock| *lock != "backup"),
        )
            .hash(&mut hasher);
    }
    state.trials.iter().map(|trial| trial.at).max().hash(&mut hasher);
    hasher.finish()
}

/// Stops early when `is_overtaken` reports that an outage needs the backups, which must not wait for thousands of guest
/// configurations.
async fn read_recovery_info(
    world: &Ports,
    due: CatalogReadPlan,
    cluster: &ClusterSnapshot,
    state: &StoredState,
    is_overtaken: impl Fn() -> bool,
) -> CatalogReadings {
    let held = state.cases.iter().filter(|case| case.is_holding_node());
    let avoid = held.map(|case| case.node.clone()).filter(|node| *node != cluster.member).collect();
    let mut readings = CatalogReadings { all_configs: due.all_configs, ..CatalogReadings::default() };
    if due.copies {
        let survey = world.pve.survey_node_slowly(&cluster.member, &avoid).await;
        if survey.stores.last_value().is_none() {
            return readings;
        }
        readings.survey = Some((cluster.member.clone(), survey));
        readings.layout = super::storage_readings::read_for_recovery(world, cluster, &avoid).await;
        readings.jobs = world.pve.read_backup_jobs(&avoid).await.ok();
        readings.ha_rules = world.pve.read_ha_rules(&avoid).await.ok();
    }
    if let Some(mailing) = &world.mailing {
        readings.customers = mailing.customers.load_customers().await.ok();
    }
    for (node, guests) in due.nodes {
        let Ok(jobs) = world.pve.read_replication_jobs(&node, &avoid).await else { continue };
        for (id, row) in guests.iter().filter_map(|id| cluster.guests.get_key_value(id)) {
            if is_overtaken() {
                return CatalogReadings { all_configs: false, ..readings };
            }
            match world.pve.read_guest_setup(*id, row, &avoid).await {
                Ok(setup) => drop(readings.configs.insert(*id, setup)),
                // The node's other guests would time out as well.
                Err(PortError::TooSlow(_) | PortError::Unreachable(_)) => break,
                Err(_) => {}
            }
        }
        readings.replicas.insert(node, jobs);
    }
    readings
}

/// # Errors
/// The store cannot be read.
pub async fn load_recovery_catalog(records: &dyn RecordPort) -> Result<RecoveryCatalog, PortError> {
    let guests: Vec<GuestRecoveryInfo> = records.read_records(RecordFilter::All).await?;
    let cluster = records.read_records(RecordFilter::All).await?.pop().unwrap_or_default();
    Ok(RecoveryCatalog {
        cluster,
        guests: guests.into_iter().map(|recovery_info| (recovery_info.guest, recovery_info)).collect(),
    })
}

/// Adds the recovery catalog and the status page posts to `seen` if an outage or a verdict needs them. If they cannot
/// be read, outages wait and the rest of the turn continues.
pub(super) async fn add_recovery_catalog(
    world: &Ports,
    rules: &Rules,
    state: &StoredState,
    before: &Observed,
    seen: &mut Observed,
) {
    let needed = !seen.surveys.is_empty() || recovery::needs_recovery_catalog(state, seen.pve.first.last_value());
    if !rules.recovery.enabled || !needed {
        return;
    }
    let read = async {
        let public = rules.public && state.outages.iter().any(|outage| !outage.posted.is_empty() && !outage.is_past());
        let posts: Vec<StatusPost> =
            if public { world.records.read_records(RecordFilter::All).await? } else { Vec::new() };
        let has_last_reading = before
            .recovery_catalog
            .last_value()
            .is_some_and(|catalog| catalog.cluster.read_at == state.card_counts.read_at);
        match before.recovery_catalog.observed_at().filter(|at| {
            is_within_last(seen.at, *at, RENEWAL_INTERVAL_MIN) && state.requests.is_empty() && has_last_reading
        }) {
            Some(_) => Ok((before.recovery_catalog.clone(), posts)),
            None => Ok((Seen::known(Arc::new(load_recovery_catalog(&*world.records).await?), seen.at), posts)),
        }
    };
    (seen.recovery_catalog, seen.posts) = read.await.unwrap_or_else(|why: PortError| (why.into(), Vec::new()));
}
