//! Keeps the guests' wills, beside the turns. It asks for one guest at a time, so that a turn's look always finds a place at each member.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use pitlane_decide::recovery::{self, Readings, WillsDue};
use pitlane_model::news::Post;
use pitlane_model::observed::{Observed, Opinion, Power, Wish};
use pitlane_model::record::Select;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView, Will, Wills};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::state::State;
use pitlane_model::time::{Time, just};
use pitlane_ports::Records;

use super::{Reconciler, World, look};

/// The wills are neither renewed nor read from the store more often: during a drain the list changes in every turn.
const APART: Duration = Duration::from_secs(50);

/// A guest that has run for a shorter time may be a new one with the same row. Longer than a quiet turn.
const JUST_STARTED_SECS: u64 = 120;

/// When the wills were last renewed, and from which list of guests.
#[derive(Default)]
pub(super) struct LastRenewal {
    renewed: Option<(Time, u64)>,
    /// The request of an outage for which the backups were last read.
    request: Option<Time>,
}

impl Reconciler {
    /// Reads what is due, or has changed in the last turn's list of guests.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn renew_wills(&self) -> Result<(), Trouble> {
        let (inputs, shown) = (self.inputs(), Arc::clone(&self.shown.borrow()));
        let (world, rules, now) = (&inputs.world, &inputs.rules, shown.observed.at);
        let Some(cluster) =
            shown.observed.pve.first.any_age().filter(|cluster| cluster.quorate && rules.recovery.enabled)
        else {
            return Ok(());
        };
        let (mut last, listed) = (self.wills.lock().await, fingerprint(cluster, &shown.state));
        let due = WillsDue::copies_due(shown.state.card_counts.read_at, &shown.state, now);
        let request = recovery::backups_requested_at(&shown.state);
        let is_new = |newest: Option<Time>, served: Option<Time>| newest.is_some() && newest != served;
        let can_wait = |(at, before): (Time, u64)| just(now, at, APART) || (before == listed && !due);
        if !is_new(request, last.request) && last.renewed.is_some_and(can_wait) {
            return Ok(());
        }
        *last = LastRenewal { renewed: Some((now, listed)), request };
        let wills = load(&*world.records).await?;
        let readings = {
            let is_overtaken = || is_new(recovery::backups_requested_at(&self.shown.borrow().state), request);
            let due = WillsDue::of(&wills, cluster, &shown.state, now);
            read(world, due, cluster, &shown.state, is_overtaken).await
        };
        // An outage may have begun meanwhile.
        let state = self.memory.state(world).await?;
        let rules = rules.clone();
        let decision =
            on_own_thread(move || recovery::renew(&wills, readings, &state, &shown.observed, &rules)).await?;
        if !decision.records.is_empty() {
            world.store.commit(&decision, now).await.map_err(|why| Trouble::Refused(why.to_string()))?;
            super::log_unplaced(&decision, &[]);
            self.delivery.notify_one();
            if request.is_some() {
                self.wake.notify_one();
            }
        }
        Ok(())
    }

    /// From the last turn's look while that is fresh.
    pub(super) async fn show_recovery(&self, query: RecoveryQuery) -> Result<RecoveryView, Trouble> {
        let (inputs, shown) = (self.inputs(), Arc::clone(&self.shown.borrow()));
        // A plan needs no alerts, and a poll of them would be stored.
        let (world, rules) = (&World { alarms: None, ..inputs.world.for_reading() }, &inputs.rules);
        let (state, mut seen) = (self.memory.state(world).await?, shown.observed.clone());
        if !just(world.clock.now(), seen.at, rules.limits.fresh_for.0) {
            let mut wish = Wish::default();
            recovery::wish(&state, &mut wish);
            seen = match query.node {
                Some(_) => look::look(world, rules, &self.memory, &wish, &state, &seen).await?,
                None => Observed { at: world.clock.now(), ..seen },
            };
        }
        let wills = load(&*world.records).await?;
        on_own_thread(move || recovery::show(&query, &wills, &state, &seen, &inputs.rules)).await
    }

    /// After each turn, for ever.
    pub async fn keep_wills(&self) {
        let mut turns = self.shown();
        while turns.changed().await.is_ok() {
            if let Err(trouble) = self.renew_wills().await {
                tracing::warn!("the guests' wills cannot be renewed: {trouble}");
            }
        }
    }
}

/// The cards of thousands of guests take too long for the thread that makes the turns.
async fn on_own_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Trouble> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|why| Trouble::Nonsense(format!("the cards cannot be made: {why}")))
}

fn fingerprint(cluster: &Opinion, state: &State) -> u64 {
    let mut hasher = DefaultHasher::new();
    for (id, row) in &cluster.guests {
        (
            id,
            &row.node,
            &row.name,
            row.memory,
            row.ha,
            row.power == Power::Running,
            row.uptime < JUST_STARTED_SECS,
            row.lock.as_ref().filter(|lock| *lock != "backup"),
        )
            .hash(&mut hasher);
    }
    state.trials.iter().map(|trial| trial.at).max().hash(&mut hasher);
    hasher.finish()
}

/// `is_overtaken`: an outage asks for the backups, and must not wait for thousands of configurations.
async fn read(
    world: &World,
    due: WillsDue,
    cluster: &Opinion,
    state: &State,
    is_overtaken: impl Fn() -> bool,
) -> Readings {
    let held = state.cases.iter().filter(|case| case.holds_the_node());
    let avoid = held.map(|case| case.node.clone()).filter(|node| *node != cluster.member).collect();
    let mut readings = Readings { all_setups: due.all_setups, ..Readings::default() };
    if due.copies {
        let survey = world.pve.survey_patiently(&cluster.member, &avoid).await;
        if survey.stores.any_age().is_none() {
            return readings;
        }
        readings.survey = Some((cluster.member.clone(), survey));
        readings.layout = super::storage_readings::for_recovery(world, cluster, &avoid).await;
        readings.jobs = world.pve.backup_jobs(&avoid).await.ok();
        readings.ha_rules = world.pve.ha_rules(&avoid).await.ok();
    }
    if let Some(mailing) = &world.mailing {
        readings.customers = mailing.customers.list().await.ok();
    }
    for (node, guests) in due.nodes {
        let Ok(jobs) = world.pve.replication(&node, &avoid).await else { continue };
        for (id, row) in guests.iter().filter_map(|id| cluster.guests.get_key_value(id)) {
            if is_overtaken() {
                return Readings { all_setups: false, ..readings };
            }
            match world.pve.guest_setup(*id, row, &avoid).await {
                Ok(setup) => drop(readings.setups.insert(*id, setup)),
                // Its other guests would wait as long.
                Err(Trouble::TooSlow(_) | Trouble::Unreachable(_)) => break,
                Err(_) => {}
            }
        }
        readings.replicas.insert(node, jobs);
    }
    readings
}

/// # Errors
/// The store cannot be read.
pub async fn load(records: &dyn Records) -> Result<Wills, Trouble> {
    let guests: Vec<Will> = records.read(Select::All).await?;
    let cluster = records.read(Select::All).await?.pop().unwrap_or_default();
    Ok(Wills { cluster, guests: guests.into_iter().map(|will| (will.guest, will)).collect() })
}

/// Adds what a turn needs for an outage or a verdict. If that cannot be read, outages wait and the rest of the turn goes on.
pub(super) async fn add(world: &World, rules: &Rules, state: &State, before: &Observed, seen: &mut Observed) {
    let needed = !seen.surveys.is_empty() || recovery::needs_wills(state, seen.pve.first.any_age());
    if !rules.recovery.enabled || !needed {
        return;
    }
    let read = async {
        let public =
            rules.public && state.outages.iter().any(|outage| !outage.posted.is_empty() && !outage.is_past());
        let posts: Vec<Post> = if public { world.records.read(Select::All).await? } else { Vec::new() };
        let has_last_reading =
            before.wills.any_age().is_some_and(|wills| wills.cluster.read_at == state.card_counts.read_at);
        match before
            .wills
            .at()
            .filter(|at| just(seen.at, *at, APART) && state.requests.is_empty() && has_last_reading)
        {
            Some(_) => Ok((before.wills.clone(), posts)),
            None => Ok((Seen::known(Arc::new(load(&*world.records).await?), seen.at), posts)),
        }
    };
    (seen.wills, seen.posts) = read.await.unwrap_or_else(|why: Trouble| (why.into(), Vec::new()));
}
