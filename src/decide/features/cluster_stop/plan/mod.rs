//! Plans a stop. The same code shows the plan to an operator, and judges the order.

mod obstacles;
mod scope;
mod warnings;

use std::collections::BTreeSet;

use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::cluster_stop::{StopDeadline, StopOptions, StopPlan, StopScope};
use pitlane_model::observation::Observed;
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
use pitlane_model::wait::{StopWait, Wait};
pub(super) use scope::find_setup;
use scope::{Servers, find_qemu_state, find_scope};

use super::flags::hosts_lacking_noout;
use super::guest_stops::lock_wait;
use crate::rules::approval::ApprovalRule;
use crate::rules::cluster_needs::ensure_no_undeclared_ceph;
use crate::rules::cluster_stop::{ensure_pgs_are_active, find_running_work};
use crate::rules::noout_limit::ensure_hosts_may_get_noout;
use crate::view::{DecisionView, Reading};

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
    let cluster = view.cluster_even_without_quorum()?;
    let servers = Servers::find(cluster, view);
    let mut scope = find_scope(cluster, &servers, view);

    let disarming = obstacles::decide_on_disarming(&scope, view);
    // If unknown, disarming is worth a try later, in case a deadline lets the stop begin.
    scope.disarms_ha = matches!(disarming, Ok(true) | Err(Wait::Access(_)));

    let ceph = view.ceph_status().if_known("an unread Ceph is an obstacle");
    let noout = ceph.map(hosts_lacking_noout).unwrap_or_default();

    let checks = [
        view.cluster().map(drop),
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
        warnings: warnings::list_warnings(options, &scope, cluster, &servers, view),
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
        waits.extend(find_running_work(node, activity, view));
        for (id, guest) in activity.running_guests().filter(|(id, _)| scope.own_guest != Some(*id)) {
            if let Some(lock) = &guest.lock {
                waits.push(lock_wait(id, guest, lock, node, activity));
            } else if matches!(find_qemu_state(id, node, view), Some("paused" | "suspended")) {
                waits.push(StopWait::GuestCannotShutDown { guest: id, node: node.clone() }.into());
            }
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
