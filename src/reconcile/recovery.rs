//! Keeps the guests' recovery info up to date in a background task. It reads one guest at a time, so that a turn always
//! finds a free connection to each member.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::BoxFuture;
use pitlane_decide::recovery::{self, CardCache, CatalogReadPlan, CatalogReadings, RiskNotices};
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{ClusterSnapshot, PowerState, TokenPrivileges};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::status_page::StatusPost;
use pitlane_model::time::{Time, age_at, is_within_last};

use super::backup_descriptions::add_backup_descriptions;
use super::stored_catalog::reload_catalog;
use super::{Ports, Reconciler, TurnInputs, observe};

/// The minimum time between two renewals of the catalog, or two loads of it from the store. Without this limit, a drain
/// would cause one in every turn, because the guest list keeps changing.
const RENEWAL_INTERVAL_MIN: Duration = Duration::from_secs(50);

/// How long an outage's plan waits for new backups to be read. A quick answer spares the operator a plan that changes
/// a moment later.
const DESCRIPTIONS_BEFORE_PLAN_MAX: Duration = Duration::from_secs(1);

/// A guest that is destroyed and created again between two turns can look unchanged in the guest list. So an uptime
/// below this value counts as a change, which renews the catalog. Turns are never this far apart.
const JUST_STARTED_SECS: u64 = 120;

/// When the recovery catalog was last renewed, and a hash of the guest list at that time.
#[derive(Default)]
pub(super) struct LastRenewal {
    renewed: Option<(Time, u64)>,
    /// The configuration of the last renewal.
    inputs: Weak<TurnInputs>,
    /// When an outage last asked for the list of backups, as of the last renewal.
    request: Option<Time>,
    /// The backups whose content outages had to guess, as of the last renewal.
    guessed_backups: BTreeSet<String>,
    /// How long after the last renewal the next description of a backup is due.
    descriptions_due_in: Option<Duration>,
    has_early_reads: bool,
    cards: CardCache,
}

impl LastRenewal {
    fn are_descriptions_due(&self, now: Time) -> bool {
        self.renewed.zip(self.descriptions_due_in).is_some_and(|((at, _), delay)| age_at(now, at) >= delay)
    }
}

impl Reconciler {
    /// Reads the guests' recovery info again where it is due for renewal, or where the last turn's guest list shows a
    /// change.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub fn renew_recovery_catalog(&self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let snapshot = Arc::clone(&self.snapshot.borrow());
            let ports = &inputs.ports;
            let rules = &inputs.rules;
            let now = snapshot.observed.at;
            let Some(cluster) =
                snapshot.observed.pve.first.last_value().filter(|cluster| cluster.quorate && rules.recovery.enabled)
            else {
                return Ok(());
            };
            // A node that does not come back is recovered with the guests that ran before the stop.
            if snapshot.state.stop_in_force().is_some() {
                return Ok(());
            }
            let mut last = self.recovery_refresh.lock().await;
            let listed = guest_list_hash(cluster, &snapshot.state);
            // An operator who has fixed a token restarts or reloads, and then expects the failed reads to be repeated.
            let is_config_new = !Weak::ptr_eq(&last.inputs, &Arc::downgrade(&inputs));
            let due = CatalogReadPlan::is_backup_poll_due(snapshot.state.card_counts.read_at, &snapshot.state, now)
                || is_config_new
                || last.has_early_reads
                || last.are_descriptions_due(now);
            let request = recovery::backup_lists_requested_at(&snapshot.state);
            let is_new = |newest: Option<Time>, served: Option<Time>| newest.is_some() && newest != served;
            let can_wait =
                |(at, before): (Time, u64)| is_within_last(now, at, RENEWAL_INTERVAL_MIN) || (before == listed && !due);
            let guessed: BTreeSet<String> = recovery::guessed_backups_in_outages(&snapshot.state).cloned().collect();
            let is_urgent = is_new(request, last.request) || !guessed.is_subset(&last.guessed_backups);
            if !is_urgent && last.renewed.is_some_and(can_wait) {
                return Ok(());
            }
            last.renewed = Some((now, listed));
            last.inputs = Arc::downgrade(&inputs);
            last.request = request;
            last.guessed_backups = guessed;
            let catalog = reload_catalog(&*ports.records, &snapshot.observed).await?.catalog;
            let is_overtaken = || is_new(recovery::backup_lists_requested_at(&self.snapshot.borrow().state), request);
            let readings = {
                let due = CatalogReadPlan::new(&catalog, cluster, &snapshot.state, now, is_config_new);
                let privileges = snapshot.observed.pve.privileges.last_value();
                read_recovery_info(ports, due, cluster, privileges, &snapshot.state, is_overtaken).await
            };
            let rules = Arc::new(Rules::clone(rules));
            let mut cards = std::mem::take(&mut last.cards);
            let merging = {
                // Load the state again after reads: an outage may have begun during them.
                let state = self.store_cache.load_state(ports).await?;
                let catalog = Arc::clone(&catalog);
                let snapshot = Arc::clone(&snapshot);
                let rules = Arc::clone(&rules);
                run_on_blocking_thread(move || {
                    let seen = &snapshot.observed;
                    (recovery::merge_catalog_readings(&catalog, readings, &state, seen, &rules, &mut cards), cards)
                })
            };
            let (Some(mut merged), mut cards) = merging.await? else { return Ok(()) };
            if is_config_new {
                recovery::retry_failed_descriptions(&mut merged);
            }
            let interruption = self.wait_until_outage_needs_lists(request);
            let described = add_backup_descriptions(merged, ports, &snapshot, &rules, is_urgent, interruption).await?;
            if request.is_some() && described.next_due_in == Some(Duration::ZERO) {
                // This makes the next renewal urgent, if the plan still rests on a guess.
                last.guessed_backups.clear();
            }
            last.descriptions_due_in = described.next_due_in;
            let state = self.store_cache.load_state(ports).await?;
            last.has_early_reads = CatalogReadPlan::has_early_reads(&described.catalog, &state);
            let notices = if self.command.is_some() { RiskNotices::LeaveToService } else { RiskNotices::Send };
            let (decision, cards) = run_on_blocking_thread(move || {
                let seen = &snapshot.observed;
                let new = described.catalog;
                (recovery::decide_catalog_update(&catalog, new, &state, seen, &rules, &mut cards, notices), cards)
            })
            .await?;
            last.cards = cards;
            if !decision.records.is_empty() {
                ports.store.commit_decision(&decision, now).await.map_err(|why| PortError::Refused(why.to_string()))?;
                crate::turn::log_journal_entries(&decision.notes);
                self.delivery.notify_one();
                if is_urgent || request.is_some() {
                    self.wake.notify_one();
                }
            }
            Ok(())
        })
    }

    /// Completes when the renewal has to end for an outage's plan. `served_request` is the request for the lists of
    /// backups that this renewal answers.
    async fn wait_until_outage_needs_lists(&self, served_request: Option<Time>) {
        if served_request.is_some() {
            tokio::time::sleep(DESCRIPTIONS_BEFORE_PLAN_MAX).await;
            return;
        }
        let mut turns = self.subscribe_snapshots();
        loop {
            let is_requested = recovery::backup_lists_requested_at(&turns.borrow_and_update().state).is_some();
            if is_requested || turns.changed().await.is_err() {
                return;
            }
        }
    }

    /// Answers a recovery query, from the last turn's observation if that is still fresh.
    pub(super) async fn answer_recovery_query(&self, query: RecoveryQuery) -> Result<RecoveryView, PortError> {
        let inputs = self.current_inputs();
        let snapshot = Arc::clone(&self.snapshot.borrow());
        // Leave Alertmanager out: a recovery plan needs no alerts, and polling them would write to the store.
        let ports = &Ports { alarms: None, ..inputs.ports.for_reading() };
        let rules = &inputs.rules;
        let state = self.store_cache.load_state(ports).await?;
        let mut seen = snapshot.observed.clone();
        if !is_within_last(ports.clock.now(), seen.at, rules.limits.fresh_for.0) {
            let mut read_plan = ReadPlan::default();
            recovery::plan_outage_reads(&state, &mut read_plan);
            seen = match query.node {
                Some(_) => observe::observe_all(ports, rules, &read_plan, &state, &seen).await?,
                None => Observed { at: ports.clock.now(), ..seen },
            };
        }
        let catalog = reload_catalog(&*ports.records, &seen).await?.catalog;
        run_on_blocking_thread(move || recovery::build_recovery_view(&query, &catalog, &state, &seen, &inputs.rules))
            .await
    }

    /// Renews the recovery catalog after each turn, for as long as turns run.
    pub async fn maintain_recovery_catalog(&self) {
        let mut turns = self.subscribe_snapshots();
        while turns.changed().await.is_ok() {
            if let Err(error) = self.renew_recovery_catalog().await {
                tracing::warn!("the guests' saved configurations cannot be updated: {error}");
            }
        }
    }
}

/// Runs `work` on another thread. Computing the cards of thousands of guests would block the thread that runs the turns
/// for too long.
pub(super) async fn run_on_blocking_thread<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, PortError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|why| PortError::BadResponse(format!("the recovery status cannot be computed: {why}")))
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
    state.test_ledger.rejected_backups.hash(&mut hasher);
    hasher.finish()
}

/// Reads the recovery info that `read_plan` lists. Stops early when `should_stop` reports that an outage needs the list
/// of backups. That list must not be delayed by reading thousands of guest configurations.
async fn read_recovery_info(
    ports: &Ports,
    read_plan: CatalogReadPlan,
    cluster: &ClusterSnapshot,
    privileges: Option<&TokenPrivileges>,
    state: &StoredState,
    should_stop: impl Fn() -> bool,
) -> CatalogReadings {
    let held = state.cases.iter().filter(|case| case.is_holding_node());
    let avoid = held.map(|case| case.node.clone()).filter(|node| *node != cluster.member).collect();
    let mut readings = CatalogReadings { all_configs: read_plan.all_configs, ..CatalogReadings::default() };
    if read_plan.copies {
        let lister = super::BackupLister::from_ports(ports);
        let survey =
            super::survey::read_survey_with_long_timeout(ports, &lister, privileges, &cluster.member, &avoid).await;
        if survey.stores.last_value().is_none() {
            return readings;
        }
        readings.survey = Some((cluster.member.clone(), survey));
        readings.layout = super::storage_readings::read_layout_and_addresses(ports, cluster, &avoid).await.ok();
        readings.jobs = ports.pve.read_backup_jobs(&avoid).await.ok();
        readings.ha_rules = ports.pve.read_ha_rules(&avoid).await.ok();
    }
    if let Some(mailing) = &ports.mailing {
        readings.customers = mailing.customers.load_customers().await.ok();
    }
    for (node, guests) in read_plan.nodes {
        let Ok(jobs) = ports.pve.read_replication_jobs(&node, &avoid).await else { continue };
        for (id, row) in guests.iter().filter_map(|id| cluster.guests.get_key_value(id)) {
            if should_stop() {
                return CatalogReadings { all_configs: false, ..readings };
            }
            match ports.pve.read_guest_setup(*id, row, &avoid).await {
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

/// Adds the recovery catalog and the status page's announcements to `observed` if an outage or a verdict needs them. If
/// they cannot be read, outages wait and the rest of the turn continues.
pub(super) async fn add_recovery_catalog(
    ports: &Ports,
    rules: &Rules,
    state: &StoredState,
    previous: &Observed,
    observed: &mut Observed,
) {
    let needed = !observed.surveys.is_empty()
        || recovery::needs_recovery_catalog(state, observed.pve.first.last_value())
        || recovery::needs_catalog_for_tests(state, observed, rules);
    if !rules.recovery.enabled || !needed {
        return;
    }
    let read = async {
        let public = rules.public && state.outages.iter().any(|outage| !outage.published_estimates.is_empty());
        let posts: Vec<StatusPost> =
            if public { ports.records.read_published_status_posts().await? } else { Vec::new() };
        let has_last_reading = previous
            .recovery_catalog
            .last_value()
            .is_some_and(|catalog| catalog.cluster.read_at == state.card_counts.read_at);
        let lacks_description = recovery::guessed_backups_in_outages(state).next().is_some();
        match previous.recovery_catalog.observed_at().filter(|at| {
            is_within_last(observed.at, *at, RENEWAL_INTERVAL_MIN)
                && state.requests.is_empty()
                && has_last_reading
                && !lacks_description
        }) {
            Some(_) => Ok((previous.recovery_catalog.clone(), previous.catalog_documents_hash, posts)),
            None => {
                let loaded = reload_catalog(&*ports.records, previous).await?;
                Ok((Seen::known(loaded.catalog, observed.at), Some(loaded.documents_hash), posts))
            }
        }
    };
    (observed.recovery_catalog, observed.catalog_documents_hash, observed.posts) =
        read.await.unwrap_or_else(|why: PortError| (why.into(), None, Vec::new()));
}
