//! Plans a stop. The same code shows the plan to an operator, and judges the order.

mod obstacles;
mod scope;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::cluster_stop::{
    SHUTDOWN_TIME_DEFAULT, StartDebt, StartRank, StopDeadline, StopOptions, StopPlan, StopScope,
};
use pitlane_model::ids::GuestId;
use pitlane_model::message::{Message, message, name_guests};
use pitlane_model::observation::Observed;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::{DeclaredLocation, Rules};
use pitlane_model::state::StoredState;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::wait::{ClusterWait, StopWait, Wait};
use scope::{Servers, find_scope, find_setup};

use super::flags::hosts_lacking_noout;
use super::guest_stops::{lock_wait, share_of_time};
use crate::rules::approval::ApprovalRule;
use crate::rules::cluster_needs::ensure_no_undeclared_ceph;
use crate::rules::cluster_stop::{ensure_pgs_are_active, find_running_work};
use crate::rules::noout_limit::ensure_hosts_may_get_noout;
use crate::view::{DecisionView, Reading};

/// A deadline that leaves a guest less than this, and less than it asks for, gets a warning.
const USUAL_SHUTDOWN_TIME: Duration = Duration::from_secs(60);

/// What an order with these options would meet. The observation needs [`WholeClusterReads::for_plan`].
///
/// [`WholeClusterReads::for_plan`]: pitlane_model::observation::WholeClusterReads::for_plan
pub fn preview_cluster_stop(options: StopOptions, state: &StoredState, seen: &Observed, rules: &Rules) -> StopPreview {
    match plan_stop(options, &DecisionView::new(state, seen, rules)) {
        Ok(plan) => StopPreview::Plan(Box::new(plan)),
        Err(wait) => StopPreview::Refused(wait),
    }
}

/// # Errors
/// Not even a stop with a deadline can begin.
pub(super) fn plan_stop(options: StopOptions, view: &DecisionView) -> Result<StopPlan, Wait> {
    obstacles::ensure_stop_is_possible(options, view)?;
    let cluster = view.cluster()?;
    let servers = Servers::find(cluster, view);
    let mut scope = find_scope(cluster, &servers, view);

    let disarming = obstacles::decide_on_disarming(&scope, view);
    // If unknown, disarming is worth a try later, in case a deadline lets the stop begin.
    scope.disarms_ha = matches!(disarming, Ok(true) | Err(Wait::Access(_)));

    let ceph = view.ceph_status().if_known("an unread Ceph is an obstacle");
    let noout = ceph.map(hosts_lacking_noout).unwrap_or_default();

    let checks = [
        obstacles::ensure_everything_is_read(&scope, view),
        obstacles::ensure_no_other_work(view),
        disarming.map(drop),
        ensure_pgs_are_active(view),
        ensure_hosts_may_get_noout(&noout, view),
        scope.nodes.keys().try_for_each(|node| ensure_no_undeclared_ceph(node, view)),
        obstacles::ensure_own_guest_outlasts_storages(&scope, &servers, view),
        if options.powers_off() { obstacles::ensure_nodes_answer_directly(&scope, view) } else { Ok(()) },
    ];
    let (mut obstacles, running_work): (Vec<Wait>, Vec<Wait>) =
        find_locks_and_tasks(&scope, view).into_iter().partition(Wait::needs_operator_action);
    for obstacle in checks.into_iter().filter_map(Result::err) {
        if !obstacles.contains(&obstacle) {
            obstacles.push(obstacle);
        }
    }

    Ok(StopPlan {
        options,
        noout,
        obstacles,
        running_work,
        warnings: list_warnings(options, &scope, cluster, view),
        needs_second_person: ApprovalRule::for_cluster_stop(view).needs_second_person,
        scope,
    })
}

pub(super) fn deadline_for(options: StopOptions, ordered_at: Time, scope: &StopScope) -> Option<StopDeadline> {
    let node_groups = if scope.node_groups().len() > 1 { 2 } else { 1 };
    options.within.map(|within| StopDeadline::new(ordered_at, within, node_groups))
}

fn find_locks_and_tasks(scope: &StopScope, view: &DecisionView) -> Vec<Wait> {
    let mut waits = Vec::new();
    for node in scope.nodes.keys() {
        let Some(activity) = view.node_activity(node).if_known("an unread node is an obstacle") else { continue };
        waits.extend(find_running_work(node, activity));
        for (id, guest) in activity.running_guests().filter(|(id, _)| scope.own_guest != Some(*id)) {
            waits.extend(guest.lock.as_ref().map(|lock| lock_wait(id, guest, lock, node, activity)));
        }
    }

    for copy in view.state.test_ledger.copies.iter().filter(|copy| !copy.is_reported_stuck) {
        let task = format!("the restore test of {}", copy.job.guest);
        waits.push(StopWait::TaskRunning { node: copy.job.node.clone(), task }.into());
    }

    let mut known = BTreeSet::new();
    waits.retain(|wait| known.insert(wait.to_string()));
    waits
}

fn list_warnings(
    options: StopOptions,
    scope: &StopScope,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
) -> Vec<Message> {
    let mut warnings = Vec::new();
    let offline: Vec<_> = cluster.nodes.keys().filter(|node| !cluster.is_online(node)).collect();
    if !offline.is_empty() {
        warnings.push(message!("the stop and the start leave out what is offline: {}", format_list(offline)));
    }

    let starts_at_boot = |id: &GuestId| find_setup(*id, view).is_some_and(|setup| setup.onboot);
    let off = scope.guests.iter().filter(|(_, guest)| guest.debt == StartDebt::None).map(|(id, _)| *id);
    let started_by_boot: Vec<GuestId> = off.filter(starts_at_boot).collect();
    if !started_by_boot.is_empty() {
        let guests = name_guests(&started_by_boot);
        warnings.push(message!("the next boot starts what is off now and has \"Start at boot\": {guests}"));
    }

    match scope.own_guest {
        Some(id) if !starts_at_boot(&id) => {
            warnings.push(message!("pitlane's own guest {id} lacks \"Start at boot\", so you have to start it"));
        }
        None if view.rules.own.declared == DeclaredLocation::Unset => {
            let remedy = Wait::from(ClusterWait::OwnLocationUnset).remedy();
            warnings.push(message!("pitlane does not know where it runs, and may stop itself too early; {remedy}"));
        }
        Some(_) | None => {}
    }

    warnings.extend(warn_of_short_deadline(options, scope, view.now));
    warnings
}

fn warn_of_short_deadline(options: StopOptions, scope: &StopScope, now: Time) -> Option<Message> {
    let deadline = deadline_for(options, now, scope)?;
    let mut longest_by_rank: BTreeMap<StartRank, Duration> = BTreeMap::new();
    for (_, guest) in scope.owed_guests() {
        let longest = longest_by_rank.entry(guest.rank).or_default();
        *longest = (*longest).max(guest.shutdown_time.0);
    }

    let available = age_at(deadline.guests_off_by, now);
    let mut shortest_share = None;
    let mut hurried = Vec::new();
    for (id, guest) in scope.owed_guests() {
        let share = share_of_time(guest.rank, &longest_by_rank, available);
        let has_own_time = guest.shutdown_time != SHUTDOWN_TIME_DEFAULT;
        let needed = if has_own_time { guest.shutdown_time.0 } else { USUAL_SHUTDOWN_TIME };
        if share < needed {
            hurried.push(id);
            shortest_share = Some(shortest_share.map_or(share, |shortest: Duration| shortest.min(share)));
        }
    }

    let share = Period::secs(shortest_share?.as_secs());
    Some(message!("the deadline is short: {} may be stopped by force after only {share}", name_guests(&hurried)))
}
