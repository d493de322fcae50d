//! Observes all sources concurrently, each with a deadline. A source that fails yields an unknown reading, not an
//! error.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use pitlane_decide::ReadShortcuts;
use pitlane_model::case::{Case, Phase, Worker};
use pitlane_model::clock::STEP_MIN;
use pitlane_model::customers::CustomerList;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{ClusterSnapshot, HelperView, MemoryUse, PveView};
use pitlane_model::rules::{HelperSetup, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::step::{StepId, StepOutcome};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Period, Time, age_at, time_after, time_before};
use pitlane_model::wait::ReadingSource;

use super::ceph::{CephReadings, detect_undeclared_ceph, observe_ceph};
use super::reader::{Reads, SOURCE_TIMEOUT, TimeLimit, observe_one};
use super::reused_guests::{add_skipped_guests, list_reusable_guests, were_guests_cut_short};
use super::{Ports, alarms, budget_slots, clock_check, machines, recovery, rounds, silences, storage_readings, survey};

/// No further pass over the guests of a large node begins after this time.
const LAST_PASS_BEGINS_WITHIN: Duration = Duration::from_secs(48);
/// The time for finding a member with quorum if one node is avoided. It adds to [`SOURCE_TIMEOUT`].
const MEMBER_SEARCH_TIMEOUT: Duration = Duration::from_secs(3);
/// If two observations are further apart than this, the period of uninterrupted observation starts again.
const UNWATCHED_MAX: Duration = Duration::from_secs(120);
/// Outside a verdict, the helper's status only gives the votes that corosync expects, which "safe to power off" counts.
const HELPER_REUSED_FOR: Duration = Duration::from_secs(300);
const JUMP_SECS_MIN: u64 = STEP_MIN.as_secs();
/// The alert history is loaded this far back, or as far as the longest confirmation window of any policy if that is
/// longer.
const EPISODES_KEPT: Duration = Duration::from_secs(7 * 24 * 3600);

/// Observes all sources. `previous` is the last observation, which is empty in a new process.
///
/// # Errors
/// Fails only if the store cannot be used.
pub(crate) async fn observe_all(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
) -> Result<Observed, PortError> {
    observe_with_shortcuts(ports, rules, read_plan, state, previous, &ReadShortcuts::default()).await
}

/// Guests that do not fit into one deadline are read in further passes. Each pass reads the cluster again, so that its
/// state is fresh at the end.
pub(crate) async fn observe_with_shortcuts(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
    shortcuts: &ReadShortcuts,
) -> Result<Observed, PortError> {
    let began = tokio::time::Instant::now();
    let mut read_plan = read_plan.clone();
    if shortcuts.may_reuse_guests() {
        read_plan.skipped_guests = list_reusable_guests(previous, &read_plan, shortcuts, ports.clock.now());
    }
    let mut observed = observe_once(ports, rules, &read_plan, state, previous, shortcuts).boxed().await?;

    while were_guests_cut_short(&observed) && began.elapsed() < LAST_PASS_BEGINS_WITHIN {
        read_plan.skipped_guests = list_reusable_guests(&observed, &read_plan, &ReadShortcuts::default(), observed.at);
        let next = observe_once(ports, rules, &read_plan, state, &observed, shortcuts).boxed().await?;
        observed = with_clock_changes_of(&observed, next);
    }
    Ok(observed)
}

/// A change of the clock shows in one observation only, and no decision is stored for `replaced`.
pub(crate) fn with_clock_changes_of(replaced: &Observed, mut observed: Observed) -> Observed {
    observed.jumped = observed.jumped.or(replaced.jumped);
    observed.machine_clock_changed |= replaced.machine_clock_changed;
    observed
}

/// For readings that were added afterwards. The monotonic clock is used, because no jump of the other would be noticed.
pub(crate) fn advance_observation_to_now(observed: &mut Observed, ports: &Ports) {
    let ran = ports.clock.monotonic_elapsed();
    observed.at = time_after(observed.at, ran.saturating_sub(observed.ran.0));
    observed.ran = Period(ran);
}

async fn observe_once(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
    shortcuts: &ReadShortcuts,
) -> Result<Observed, PortError> {
    clock_check::correct_clock_if_jumped(ports).await;
    let machine_was_ahead = previous.clock.machine_ahead;
    let jumped = clock_jump_secs(ports, previous);
    let nothing = Observed::empty_at(ports.clock.now());
    let own_clock_jump_secs = previous.own_clock_jump_secs.saturating_add(jumped.unwrap_or(0));
    // The age of readings from before a clock jump is unknown, so none of them is reused.
    let previous = if jumped.is_some() { &nothing } else { previous };
    let relaxed_plan = allow_one_member_if_all_are_avoided(ports, read_plan, state, previous).await;
    let read_plan = relaxed_plan.as_ref().unwrap_or(read_plan);
    let window = rules.policies.iter().map(|policy| policy.confirm.within.0).max().unwrap_or_default();
    let since = time_before(ports.clock.now(), window.max(EPISODES_KEPT));
    let read_plan = &with_huge_page_guests(read_plan, previous, rules);

    let now = ports.clock.now();
    let deadline = tokio::time::Instant::now() + SOURCE_TIMEOUT;
    let mut reused_guests = BTreeSet::new();
    let read_proxmox = async {
        let mut view = observe_proxmox(ports, read_plan, state).await;
        reused_guests = add_skipped_guests(ports, read_plan, &previous.pve, &mut view).await;
        view
    };
    let (
        poll,
        silences,
        (pve, storage),
        guest_statuses,
        maintenance,
        ceph,
        runs_ceph,
        (helper, is_helper_reused),
        sensors,
        work_orders,
        descriptions,
        finished_nodes,
        inventory,
        bmc,
        surveys,
        places,
        customers,
        software,
        running_tasks,
        restore_jobs,
        power,
        answering_nodes,
        probed_uptime_secs,
        whole_cluster,
        kill_files,
    ) = tokio::join!(
        alarms::read_alerts(ports, rules, previous, since),
        silences::read_silences(ports, rules, read_plan, previous),
        storage_readings::read_pve_and_storages(read_proxmox, ports, rules, read_plan, &previous.storage, shortcuts),
        super::guest_statuses::read_due_statuses(ports, read_plan),
        super::maintenance::read_maintenance_api(ports, rules, read_plan, &previous.pve),
        observe_ceph(ports, rules, read_plan, state, previous, shortcuts),
        detect_undeclared_ceph(ports, rules, read_plan, previous),
        observe_helper(ports, rules, read_plan, previous, shortcuts),
        read_sensors(ports, rules, read_plan, state),
        read_work_orders(ports, read_plan, state),
        super::descriptions::read_descriptions(ports, read_plan, state, previous, now),
        super::finished_nodes::read_due_nodes(ports, read_plan, previous),
        machines::read_inventories(ports, read_plan, state, previous),
        machines::read_bmc_views(ports, read_plan, state, |case| match case.worker() {
            Worker::Technician => uses_locate_led(rules, case),
            Worker::Helper(_) => true,
        }),
        survey::read_surveys(ports, read_plan, previous, shortcuts, now),
        budget_slots::read_budget_slots(ports, rules),
        read_customers(ports, state),
        rounds::refresh_stale_software_readings(ports, read_plan, previous),
        rounds::read_running_tasks(ports, read_plan),
        super::restore_jobs::read_restore_jobs(ports, read_plan),
        super::power::read_power_states(ports, rules, state),
        super::node_probes::find_answering_nodes(ports, state, previous),
        super::node_probes::read_uptimes_of_answering_nodes(ports, state, previous),
        super::cluster_stop::read_whole_cluster(ports, read_plan, state, previous),
        find_kill_files(ports),
    );
    let (alarms, mut episodes) = poll?;
    if ports.store.read_change_counter().await?.is_some() {
        // Reload if the store was written meanwhile: an alert may have ended while the slowest source was answering.
        episodes = ports.store.load_alert_episodes(since).await?;
    }
    let CephReadings { ceph, is_reused: is_ceph_reused, ok_to_stop, may_stop } = ceph;
    clock_check::correct_clock_if_jumped(ports).await;
    let at = ports.clock.now();
    let clock = ports.clock.as_corrected_clock().map(|clock| clock.status()).unwrap_or_default();
    let memory_use =
        pve.first.last_value().map(|cluster| MemoryUse::updated_for_each_node(cluster, &previous.memory_use, at));
    let mut observed = Observed {
        at,
        episodes,
        alarms,
        silences,
        pve: PveView { maintenance, ..pve },
        reused_guests,
        guest_statuses,
        measured_migrations: Arc::default(),
        memory_use: memory_use.unwrap_or_default(),
        ceph,
        is_ceph_reused,
        runs_ceph,
        ok_to_stop,
        may_stop,
        helper,
        is_helper_reused,
        sensors,
        work_orders,
        inventory,
        descriptions,
        finished_nodes,
        bmc,
        power,
        answering_nodes,
        probed_uptime_secs,
        power_calls: BTreeMap::new(),
        whole_cluster,
        call_reports: Vec::new(),
        hardware: BTreeMap::new(),
        restore_jobs,
        hidden_copies: BTreeSet::new(),
        surveys: surveys.by_node,
        surveys_without_backups: surveys.without_backups,
        storage,
        places,
        customers,
        software,
        precedents: BTreeMap::new(),
        running_tasks,
        kill_file: !kill_files.is_empty(),
        kill_files,
        recovery_catalog: Seen::NotAsked,
        catalog_documents_hash: None,
        posts: Vec::new(),
        access: BTreeMap::new(),
        fan_watch: BTreeMap::new(),
        backup_fails: None,
        watching_since: start_of_uninterrupted_observation(previous, at),
        blind_since: None,
        ran: Period(ports.clock.monotonic_elapsed()),
        jumped,
        own_clock_jump_secs,
        clock,
        machine_clock_changed: (clock.machine_ahead == 0) != (machine_was_ahead == 0),
    };
    let mut read = observed.pve.nodes.values().filter_map(|seen| seen.last_value());
    if read.any(|detail| detail.clock_ahead.unsigned_abs() < JUMP_SECS_MIN) {
        observed.own_clock_jump_secs = 0;
    }
    if observed.cluster_read_error().is_some() {
        observed.blind_since = previous.blind_since.or(Some(at));
    }
    pitlane_decide::recovery::hide_test_copies(state, &mut observed);
    recovery::add_recovery_catalog(ports, rules, state, previous, &mut observed).await;
    survey::drop_surveys_of_returned_nodes(&mut observed, previous);
    survey::add_hidden_backups(&mut observed, ports, rules, state, &read_plan.avoided_members, deadline).await;
    record_read_metrics(ports, &observed);
    Ok(observed)
}

/// A drain or a return has to know which guests fill the declared pools of huge pages.
fn with_huge_page_guests(read_plan: &ReadPlan, previous: &Observed, rules: &Rules) -> ReadPlan {
    let mut read_plan = read_plan.clone();
    if !read_plan.surveys.is_empty() {
        read_plan.guests.extend(pitlane_decide::guests_to_read_for_huge_pages(previous, rules));
    }
    read_plan
}

/// Whether the case has lit, or will light, a locate LED.
fn uses_locate_led(rules: &Rules, case: &Case) -> bool {
    !case.owed.locate.is_empty() || rules.find_policy(&case.policy).is_some_and(|policy| policy.respond.locate)
}

/// The seconds by which pitlane's clock jumped since the previous observation. Jumps of only a few seconds are ignored,
/// because they affect no timer noticeably.
fn clock_jump_secs(ports: &Ports, previous: &Observed) -> Option<i64> {
    if previous.at == Time::MIN {
        return None;
    }
    let passed =
        i64::try_from(ports.clock.monotonic_elapsed().saturating_sub(previous.ran.0).as_secs()).unwrap_or(i64::MAX);
    let by_clock = ports.clock.now().as_second().saturating_sub(previous.at.as_second());
    let jumped = by_clock.saturating_sub(passed);
    (jumped.unsigned_abs() >= JUMP_SECS_MIN).then_some(jumped)
}

/// Since when the cluster has been observed without a gap. A crash or a hang restarts this period.
fn start_of_uninterrupted_observation(previous: &Observed, now: Time) -> Time {
    if age_at(now, previous.at) <= UNWATCHED_MAX { previous.watching_since } else { now }
}

/// Allows a held or checked node to be asked if only such nodes have quorum. Otherwise the failure of the other nodes
/// would stay hidden, and no case could end. `decide` does not let that node confirm its own emptiness.
async fn allow_one_member_if_all_are_avoided(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
) -> Option<ReadPlan> {
    // Without quorum, a member cannot tell which of the others work.
    let are_all_avoided = |cluster: &ClusterSnapshot| {
        cluster
            .nodes
            .iter()
            .all(|(node, row)| read_plan.avoided_members.contains(node) || (cluster.quorate && !row.online))
    };
    let avoids_several = read_plan.avoided_members.len() > 1;
    let may_lack_member = previous.cluster_read_error().is_some()
        || previous.pve.first.last_value().map_or(avoids_several, are_all_avoided);
    if read_plan.avoided_members.is_empty() || !may_lack_member {
        return None;
    }
    let timeout = if avoids_several { SOURCE_TIMEOUT } else { MEMBER_SEARCH_TIMEOUT };
    let nothing = ReadPlan::default();
    let through_any_member = ports.pve.observe_cluster(&nothing.nodes, &nothing.guests, &nothing.avoided_members);
    let view = tokio::time::timeout(timeout, through_any_member).await.ok()?;
    let cluster = view.first.last_value().filter(|cluster| are_all_avoided(cluster))?;
    let is_draining = |node: &NodeName| {
        state.cases.iter().any(|case| &case.node == node && matches!(case.phase, Phase::Draining { .. }))
    };
    // A drain can end only if another member reports the node as empty.
    let mut candidates = std::iter::once(&cluster.member).chain(cluster.nodes.keys());
    let member = candidates.find(|node| cluster.is_online(node) && !is_draining(node)).unwrap_or(&cluster.member);
    let mut relaxed = read_plan.clone();
    relaxed.avoided_members.remove(member);
    Some(relaxed)
}

async fn observe_proxmox(ports: &Ports, read_plan: &ReadPlan, state: &StoredState) -> PveView {
    let limit = TimeLimit::for_all_calls(SOURCE_TIMEOUT);
    let usual = ports.pve.observe_by_plan(read_plan, &read_plan.avoided_members);
    let view = match TimeLimit::OF_SOURCE.wait_for("Proxmox", usual).await {
        Ok(view) => view,
        Err(late) => return PveView { first: late.clone().into(), ha: late.into(), ..PveView::default() },
    };
    let only_waits = !read_plan.avoided_members.is_empty() && !state.cases.iter().any(Case::is_holding_node);
    if view.first.last_value().is_some() || !only_waits {
        return view;
    }
    limit
        .wait_for("Proxmox", observe_if_one_member_online(ports, read_plan).boxed())
        .await
        .ok()
        .flatten()
        .unwrap_or(view)
}

/// Reads the cluster through a node that is normally avoided, and returns the result only if that node is the only one
/// online. Without this, scheduled work on one node of a two-node cluster would hide the failure of the other.
///
/// If another member is online but pitlane cannot reach it, the result is discarded. pitlane would have no member
/// through which to observe a drain.
async fn observe_if_one_member_online(ports: &Ports, read_plan: &ReadPlan) -> Option<PveView> {
    let view = ports.pve.observe_by_plan(read_plan, &BTreeSet::new()).await;
    let online = view.first.last_value()?.nodes.values().filter(|row| row.online).count();
    (online == 1).then_some(view)
}

async fn read_customers(ports: &Ports, state: &StoredState) -> Seen<Arc<CustomerList>> {
    let has_round = state.unfinished_rounds().next().is_some();
    let has_outage = state.outages.iter().any(|outage| outage.guests_settled_at.is_none());
    let needed = !state.cases.is_empty() || !state.requests.is_empty() || has_round || has_outage;
    let Some(mailing) = ports.mailing.as_ref().filter(|_| needed) else { return Seen::NotAsked };
    ports.reader().read("the list of customers", mailing.customers.load_customers()).await
}

/// Returns the helper's status, and whether it is the one of `previous`.
async fn observe_helper(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &Observed,
    shortcuts: &ReadShortcuts,
) -> (Seen<HelperView>, bool) {
    let (Some(helper), HelperSetup::Installed) = (&ports.helper, rules.helper) else {
        return (PortError::NotConfigured("no root helper is configured".to_owned()).into(), false);
    };
    if read_plan.nodes.is_empty() && !read_plan.whole_cluster.is_some_and(|reads| reads.for_plan) {
        return (Seen::NotAsked, false);
    }
    if shortcuts.may_reuse_helper && previous.helper.fresh_value(ports.clock.now(), HELPER_REUSED_FOR).is_ok() {
        return (previous.helper.clone(), true);
    }

    (observe_one("the root helper", helper.read_helper_status(&read_plan.avoided_members)).await, false)
}

async fn read_sensors(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
) -> BTreeMap<FaultKey, Seen<pitlane_model::observed::SensorReading>> {
    let Some(sensors) = &ports.sensors else {
        // If no Prometheus is configured, report every sensor as "not found" rather than as unreadable.
        let none = || PortError::NotFound("no Prometheus is configured".to_owned()).into();
        return read_plan.faults.iter().map(|fault| (fault.clone(), none())).collect();
    };
    // Read each fault's sensor with the query from the policy for that fault's class. That policy may differ from the
    // case's policy.
    let query = |fault: &FaultKey| {
        let case = state.cases.iter().find(|case| case.node == fault.node)?;
        rules.policy_for_fault(&case.policy, &fault.class)?.sensor.as_ref()
    };
    let mut reads = Reads::all_at_once();
    for fault in &read_plan.faults {
        if let Some(query) = query(fault) {
            reads.add(fault.clone(), observe_one("the sensor", sensors.read_sensor(fault, query)));
        }
    }
    reads.collect().await
}

async fn read_work_orders(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
) -> BTreeMap<pitlane_model::ids::CaseId, Seen<pitlane_model::observed::WorkOrderView>> {
    let mut reads = Reads::all_at_once();
    for case in &read_plan.work_orders {
        let call = async move {
            let opened =
                state.ledger.get(&StepId::new(*case, &StepKey::OPEN_WORK_ORDER)).map(|attempt| &attempt.outcome);
            if let Some(StepOutcome::Done { ticket: Some(ticket) }) = opened {
                ports.tickets.register_known_ticket(*case, ticket).await;
            }
            ports.tickets.observe_work_order(*case).await
        };
        reads.add(*case, observe_one("the ticket system", call.boxed()));
    }
    reads.collect().await
}

pub(super) async fn has_kill_file(ports: &Ports) -> bool {
    !find_kill_files(ports).await.is_empty()
}

/// The kill switch files that exist. One that cannot be looked up counts as present, so that pitlane fails safe.
async fn find_kill_files(ports: &Ports) -> Vec<String> {
    let mut found = Vec::new();
    for path in &ports.kill_files {
        if tokio::fs::try_exists(path).await.unwrap_or(true) {
            found.push(std::path::absolute(path).as_ref().unwrap_or(path).display().to_string());
        }
    }
    found
}

fn record_read_metrics(ports: &Ports, observed: &Observed) {
    let reads: [(ReadingSource, Option<Result<(), &PortError>>); 5] = [
        (ReadingSource::Cluster, outcome_of_attempted_read(&observed.pve.first)),
        (ReadingSource::Ha, outcome_of_attempted_read(&observed.pve.ha)),
        (ReadingSource::Ceph, outcome_of_attempted_read(&observed.ceph).filter(|_| !observed.is_ceph_reused)),
        (ReadingSource::Helper, outcome_of_attempted_read(&observed.helper).filter(|_| !observed.is_helper_reused)),
        (ReadingSource::Alarms, outcome_of_attempted_read(&observed.alarms)),
    ];
    for (source, seen) in reads {
        if let Some(seen) = seen {
            ports.meter.record_read(source, seen);
        }
    }
}

fn outcome_of_attempted_read<T>(reading: &Seen<T>) -> Option<Result<(), &PortError>> {
    match reading {
        Seen::Known { .. } => Some(Ok(())),
        Seen::Unknown { why } => Some(Err(why)),
        Seen::NotAsked => None,
    }
}
