//! One look at everything, all sources at once, a deadline each. A source that fails is a blind spot, not an error.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use pitlane_model::case::Case;
use pitlane_model::clock::STEP_MIN;
use pitlane_model::customers::CustomerList;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephView, MemoryUse, Observed, OkToStop, PveView, Wish};
use pitlane_model::rules::{CephSetup, HelperSetup, Rules};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::state::State;
use pitlane_model::step::{Outcome, StepId};
use pitlane_model::time::{Period, Time, age};
use pitlane_model::wait::Source;

use super::{
    Memory, World, alarms, clock_check, machines, places, rounds, silences, storage_readings, survey, wills,
};

/// No source may take longer: a fact has to be fresh when the slowest one is in, and `check` answers within 15 s.
pub(super) const SOURCE_MAX: Duration = Duration::from_secs(11);
/// A longer gap between two looks is no watching.
const UNWATCHED_MAX: Duration = Duration::from_secs(120);
const JUMP_SECS_MIN: u64 = STEP_MIN.as_secs();
/// Episodes are read back at least so far, and as far as the longest window of any policy.
const EPISODES_KEPT: Duration = Duration::from_secs(7 * 24 * 3600);

/// Looks. `before`: what the loop saw last, empty in a new process.
///
/// # Errors
/// Our own store cannot be read; nothing else is an error.
pub async fn look(
    world: &World,
    rules: &Rules,
    memory: &Memory,
    wish: &Wish,
    state: &State,
    before: &Observed,
) -> Result<Observed, Trouble> {
    clock_check::check_new_step(world).await;
    let machine_was_ahead = before.clock.machine_ahead;
    let (jumped, nothing) = (jumped(world, before), Observed::nothing(world.clock.now()));
    let clock_off = before.clock_off.saturating_add(jumped.unwrap_or(0));
    // The age of readings from before the jump is unknown.
    let before = if jumped.is_some() { &nothing } else { before };
    let window = rules.policies.iter().map(|policy| policy.confirm.within.0).max().unwrap_or_default();
    let since = ago(world.clock.now(), window.max(EPISODES_KEPT));
    let (
        poll,
        silences,
        (pve, storage),
        ceph,
        helper,
        sensors,
        work_orders,
        inventory,
        bmc,
        surveys,
        places,
        customers,
        software,
        running_tasks,
        kill_file,
    ) = tokio::join!(
        alarms::read(world, rules, memory, before, since),
        silences::silences(world, rules, wish, before),
        storage_readings::with(pve(world, wish, state), world, rules, wish, &before.storage),
        ceph(world, rules, wish, state),
        helper(world, rules, wish),
        sensors(world, rules, wish, state),
        work_orders(world, wish, state),
        machines::inventories(world, wish, state, before, SOURCE_MAX),
        machines::views(world, wish, state, |case| case.work.is_some() || locates(rules, case), SOURCE_MAX),
        survey::surveys(world, wish, before, SOURCE_MAX),
        places::look(world, rules),
        customers(world, state),
        rounds::software(world, wish, before),
        rounds::running_tasks(world, wish),
        kill_file(world),
    );
    let (alarms, mut episodes) = poll?;
    if world.store.written().await?.is_some() {
        // Read again if the store was written meanwhile: an alert may have ended while the slowest source answered.
        episodes = memory.episodes(world, since).await?;
    }
    let Stops { ceph, ok_to_stop, may_stop } = ceph;
    clock_check::check_new_step(world).await;
    let (at, clock) =
        (world.clock.now(), world.clock.corrected().map(|clock| clock.status()).unwrap_or_default());
    let memory_use = pve.first.any_age().map(|cluster| MemoryUse::of_nodes(cluster, &before.memory_use, at));
    let mut observed = Observed {
        at,
        episodes,
        alarms,
        silences,
        pve,
        memory_use: memory_use.unwrap_or_default(),
        ceph,
        ok_to_stop,
        may_stop,
        helper,
        sensors,
        work_orders,
        inventory,
        bmc,
        surveys,
        storage,
        places,
        customers,
        software,
        running_tasks,
        kill_file,
        wills: Seen::NotAsked,
        posts: Vec::new(),
        backup_fails: None,
        watching_since: watching_since(before, at),
        blind_since: None,
        ran: Period(world.clock.ran()),
        jumped,
        clock_off,
        clock,
        machine_clock_changed: (clock.machine_ahead == 0) != (machine_was_ahead == 0),
    };
    let mut read = observed.pve.nodes.values().filter_map(|seen| seen.any_age());
    if read.any(|detail| detail.clock_ahead.unsigned_abs() < JUMP_SECS_MIN) {
        observed.clock_off = 0;
    }
    if observed.blind().is_some() {
        observed.blind_since = before.blind_since.or(Some(at));
    }
    wills::add(world, rules, state, before, &mut observed).await;
    count(world, &observed);
    Ok(observed)
}

/// Its LED is lit, or is to be.
fn locates(rules: &Rules, case: &Case) -> bool {
    !case.owed.locate.is_empty() || rules.policy(&case.policy).is_some_and(|policy| policy.respond.locate)
}

/// By how much our own clock was set since the look before. Everything that is counted from one instant to another is
/// counted by it, and a step of some seconds changes none of that.
fn jumped(world: &World, before: &Observed) -> Option<i64> {
    if before.at == Time::MIN {
        return None;
    }
    let passed = i64::try_from(world.clock.ran().saturating_sub(before.ran.0).as_secs()).unwrap_or(i64::MAX);
    let by_clock = world.clock.now().as_second().saturating_sub(before.at.as_second());
    let jumped = by_clock.saturating_sub(passed);
    (jumped.unsigned_abs() >= JUMP_SECS_MIN).then_some(jumped)
}

/// A process that was dead saw nothing, nor did one that hung.
fn watching_since(before: &Observed, now: Time) -> Time {
    if age(now, before.at) <= UNWATCHED_MAX { before.watching_since } else { now }
}

async fn pve(world: &World, wish: &Wish, state: &State) -> PveView {
    let deadline = tokio::time::Instant::now() + SOURCE_MAX;
    let usual = world.pve.look(&wish.nodes, &wish.guests, &wish.avoid);
    let Ok(view) = tokio::time::timeout_at(deadline, usual).await else {
        return PveView { first: too_slow("Proxmox"), ha: too_slow("Proxmox"), ..PveView::default() };
    };
    let only_waits = !wish.avoid.is_empty() && !state.cases.iter().any(Case::holds_the_node);
    if view.first.any_age().is_some() || !only_waits {
        return view;
    }
    tokio::time::timeout_at(deadline, through_last_member(world, wish)).await.ok().flatten().unwrap_or(view)
}

/// A node whose case only waits is asked after all when it is the last one online: else a date on one of two nodes would hide the
/// death of the other. While another member is online and cannot be asked, no drain may begin, because pitlane would be blind in it.
async fn through_last_member(world: &World, wish: &Wish) -> Option<PveView> {
    let view = world.pve.look(&wish.nodes, &wish.guests, &BTreeSet::new()).await;
    let online = view.first.any_age()?.nodes.values().filter(|row| row.online).count();
    (online == 1).then_some(view)
}

async fn customers(world: &World, state: &State) -> Seen<Arc<CustomerList>> {
    let plans_a_round = state.round.as_ref().is_some_and(|round| round.plan().is_none());
    let needed = !state.cases.is_empty() || !state.requests.is_empty() || plans_a_round;
    let Some(mailing) = world.mailing.as_ref().filter(|_| needed) else { return Seen::NotAsked };
    match tokio::time::timeout(SOURCE_MAX, mailing.customers.list()).await {
        Ok(list) => list.map_or_else(Seen::from, |list| Seen::known(list, world.clock.now())),
        Err(_) => too_slow("the list of customers"),
    }
}

/// Ceph, and what may stop.
struct Stops {
    ceph: Seen<CephView>,
    ok_to_stop: BTreeMap<HostName, Seen<OkToStop>>,
    may_stop: BTreeMap<NodeName, Seen<OkToStop>>,
}

async fn ceph(world: &World, rules: &Rules, wish: &Wish, state: &State) -> Stops {
    let (Some(ceph), CephSetup::Hyperconverged) = (&world.ceph, rules.ceph) else {
        let why =
            "no Ceph client is configured; write ceph: with its client, or ceph: {setup: none}".to_owned();
        let ceph = Trouble::NotConfigured(why).into();
        return Stops { ceph, ok_to_stop: BTreeMap::new(), may_stop: BTreeMap::new() };
    };
    let deadline = tokio::time::Instant::now() + SOURCE_MAX;
    let view = match tokio::time::timeout_at(deadline, ceph.look()).await {
        Ok(view) => view,
        Err(_) => too_slow("Ceph"),
    };
    let mut ok_to_stop = BTreeMap::new();
    let mut may_stop = BTreeMap::new();
    if let Some(seen) = view.any_age() {
        for (node, host) in wish.nodes.iter().filter_map(|node| Some((node, seen.hosts.get(node)?))) {
            let mut osds = taken_by_others(state, node, seen);
            let check = async {
                if osds.is_empty() {
                    return ceph.ok_to_stop(host, seen).await;
                }
                osds.extend(seen.osds_of(host).map(|(id, _)| *id));
                ceph.may_stop(&osds, seen).await
            };
            // A manager's command: without a manager it hangs, and the monitors' answer must not be lost with it.
            let answer = match tokio::time::timeout_at(deadline, check).await {
                Ok(answer) => answer,
                Err(_) => too_slow("Ceph's manager"),
            };
            ok_to_stop.insert(host.clone(), answer);
        }
        for (node, osds) in &wish.osds {
            let osds = osds.union(&taken_by_others(state, node, seen)).copied().collect();
            let answer = match tokio::time::timeout_at(deadline, ceph.may_stop(&osds, seen)).await {
                Ok(answer) => answer,
                Err(_) => too_slow("Ceph's manager"),
            };
            may_stop.insert(node.clone(), answer);
        }
    }
    Stops { ceph: view, ok_to_stop, may_stop }
}

/// OSDs that other cases of ours handed over, or are about to: up still, they may be down a moment after Ceph's yes.
fn taken_by_others(state: &State, node: &NodeName, seen: &CephView) -> BTreeSet<OsdId> {
    let others = state.cases.iter().filter(|case| &case.node != node && case.holds_the_node());
    let taken = others.flat_map(|case| match (&case.in_place, seen.hosts.get(&case.node)) {
        (Some(parts), _) => parts.osds.iter().copied().filter(|id| seen.osds.contains_key(id)).collect(),
        (None, Some(host)) => seen.osds_of(host).map(|(id, _)| *id).collect::<Vec<OsdId>>(),
        (None, None) => Vec::new(),
    });
    taken.collect()
}

async fn helper(world: &World, rules: &Rules, wish: &Wish) -> Seen<pitlane_model::observed::HelperView> {
    match (&world.helper, rules.helper) {
        (Some(_), HelperSetup::Installed) if wish.nodes.is_empty() => Seen::NotAsked,
        (Some(helper), HelperSetup::Installed) => {
            match tokio::time::timeout(SOURCE_MAX, helper.show(&wish.avoid)).await {
                Ok(seen) => seen,
                Err(_) => too_slow("the root helper"),
            }
        }
        _ => Trouble::NotConfigured("no root helper is configured".to_owned()).into(),
    }
}

async fn sensors(
    world: &World,
    rules: &Rules,
    wish: &Wish,
    state: &State,
) -> BTreeMap<FaultKey, Seen<pitlane_model::observed::Reading>> {
    let Some(sensors) = &world.sensors else {
        // Not a blind spot: there is no source to read.
        let none = || Trouble::NoTrace("no Prometheus is configured".to_owned()).into();
        return wish.faults.iter().map(|fault| (fault.clone(), none())).collect();
    };
    // Each fault is asked about by the policy of its own class, whatever else its case is about.
    let query = |fault: &FaultKey| {
        let case = state.cases.iter().find(|case| case.node == fault.node)?;
        rules.policy_of(&case.policy, &fault.class)?.sensor.as_ref()
    };
    let reads = wish.faults.iter().filter_map(|fault| query(fault).map(|query| (fault, query)));
    let answers = reads.map(|(fault, query)| async move {
        let seen = match tokio::time::timeout(SOURCE_MAX, sensors.read(fault, query)).await {
            Ok(seen) => seen,
            Err(_) => too_slow("the sensor"),
        };
        (fault.clone(), seen)
    });
    join_all(answers).await.into_iter().collect()
}

async fn work_orders(
    world: &World,
    wish: &Wish,
    state: &State,
) -> BTreeMap<pitlane_model::ids::CaseId, Seen<pitlane_model::observed::WorkOrderView>> {
    let answers = wish.work_orders.iter().map(|case| async move {
        let asked = async {
            let opened = state.ledger.get(&StepId::new(*case, "work-order")).map(|attempt| &attempt.outcome);
            if let Some(Outcome::Done { ticket: Some(ticket) }) = opened {
                world.tickets.remember(*case, ticket).await;
            }
            world.tickets.look(*case).await
        };
        let seen = match tokio::time::timeout(SOURCE_MAX, asked).await {
            Ok(seen) => seen,
            Err(_) => too_slow("the ticket system"),
        };
        (*case, seen)
    });
    join_all(answers).await.into_iter().collect()
}

/// If it is unknown whether the file is there, it counts as there: the kill switch fails towards stopping.
pub(super) async fn kill_file(world: &World) -> bool {
    for path in &world.kill_files {
        if tokio::fs::try_exists(path).await.unwrap_or(true) {
            return true;
        }
    }
    false
}

pub(super) fn too_slow<T>(who: &str) -> Seen<T> {
    Trouble::TooSlow(format!("{who} did not answer within {} s", SOURCE_MAX.as_secs())).into()
}

fn ago(now: Time, span: Duration) -> Time {
    jiff::SignedDuration::try_from(span)
        .ok()
        .and_then(|span| now.saturating_sub(span).ok())
        .unwrap_or(Time::MIN)
}

fn count(world: &World, observed: &Observed) {
    let looks: [(Source, Option<Result<(), &Trouble>>); 5] = [
        (Source::Cluster, outcome(&observed.pve.first)),
        (Source::Ha, outcome(&observed.pve.ha)),
        (Source::Ceph, outcome(&observed.ceph)),
        (Source::Helper, outcome(&observed.helper)),
        (Source::Alarms, outcome(&observed.alarms)),
    ];
    for (source, seen) in looks {
        if let Some(seen) = seen {
            world.meter.look(source, seen);
        }
    }
}

fn outcome<T>(seen: &Seen<T>) -> Option<Result<(), &Trouble>> {
    match seen {
        Seen::Known { .. } => Some(Ok(())),
        Seen::Unknown { why } => Some(Err(why)),
        Seen::NotAsked => None,
    }
}
