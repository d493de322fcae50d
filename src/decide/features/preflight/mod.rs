//! The verdict: whether a node may leave service, and why. Each check has its own file. An unknown fact counts as a
//! refusal.

mod alarms;
mod bound_backup_jobs;
mod budgets;
mod capacity;
mod ceph_flags;
mod ceph_health;
mod ceph_versions;
mod channel;
mod context;
mod foreign_moves;
mod guests;
mod ha;
mod in_place;
mod locks;
mod mds;
mod n_plus_one;
mod neighbours;
mod network;
mod ok_to_stop;
mod on_request;
mod own_host;
mod privileges;
mod processors;
mod quorum;
mod recoverability;
mod redundancy;
mod storage;
mod update_in_place;
mod window;

pub(super) use budgets::blocking_budgets;
use context::{CheckContext, CheckResult};
pub(super) use ha::ensure_ha_services_run;
pub(super) use in_place::verdict_for_repair_in_place;
pub(super) use network::find_staged_network_changes;
pub(crate) use on_request::{find_shutdown_offer, policy_of_manual_drain};
pub use on_request::{guests_that_might_make_room, preview_drain_by_policy, verdict_and_plan_for_node};
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::verdict::{CheckName, Verdict};
use pitlane_model::wait::{StopWait, Wait};
pub use privileges::REQUIRED_PRIVILEGES;
pub(super) use update_in_place::reasons_against_update_in_place;
pub(crate) use window::find_open_window;
pub(super) use window::{WindowOpen, is_only_window_closed, next_opening_and_wait};

use crate::rules::drain_plan::{PlanWithProblems, plan_drain};
use crate::rules::unknown_domain::unknown_domain_warning;
use crate::view::DecisionView;

/// Runs every check for `node`, and returns the verdict with its plan.
pub(crate) fn verdict_and_plan(
    node: &NodeName,
    case: Option<&Case>,
    policy: &Policy,
    view: &DecisionView,
) -> (Verdict, Result<PlanWithProblems, Wait>) {
    if view.state.stop_in_force().is_some() {
        return refuse_for_stopped_cluster(node, case, view);
    }

    let question = CheckContext { node, case, view, planned: plan_drain(node, case, policy, view) };
    let mut checks = vec![
        quorum::check_quorum(&question),
        budgets::check_budgets(&question),
        privileges::check_privileges(&question),
        alarms::check_alarms(&question),
        ha::check_ha(&question),
        ha::check_ha_candidates(&question),
        guests::check_guests(&question),
        locks::check_locks(&question),
        capacity::check_capacity(&question),
        n_plus_one::check_n_plus_one(&question),
        ceph_health::check_ceph_health(&question),
        ceph_flags::check_ceph_flags(&question),
        ok_to_stop::check_ok_to_stop(&question),
        redundancy::check_redundancy(&question),
        ceph_versions::check_ceph_versions(&question),
        mds::check_metadata_servers(&question),
        processors::check_processors(&question),
        foreign_moves::check_migrations_started_by_others(&question),
        neighbours::check_other_nodes_faults(&question),
        own_host::check_pitlane_location(&question, policy),
    ];

    checks.extend(storage::check_served_storage(&question));
    checks.extend(network::check_network(&question));
    checks.extend(channel::check_channels(&question));
    let (recoverability, cards) = recoverability::check_recoverability(&question, policy);
    checks.push(recoverability);
    checks.push(window::evaluate_work_window_check(&question, Ok(policy)));
    let verdict = Verdict { node: node.clone(), at: view.now, checks, cards };

    let planned = question.planned.map(|mut planned| {
        planned.plan.timing_changes = case.map(|case| case.schedule.timing_changes).unwrap_or_default();
        planned.plan.design_limits = verdict.design_limits().cloned().collect();
        let lasting = verdict.warnings().filter(|wait| !wait.is_transient_warning());
        planned.plan.warnings = verdict.planned_downtime().chain(lasting).cloned().collect();
        planned.plan.warnings.extend(case.and_then(|case| unknown_domain_warning(case, view)));
        planned
    });
    (verdict, planned)
}

/// The checks would blame the stop's own changes, and advise undoing them.
fn refuse_for_stopped_cluster(
    node: &NodeName,
    case: Option<&Case>,
    view: &DecisionView,
) -> (Verdict, Result<PlanWithProblems, Wait>) {
    let question = CheckContext { node, case, view, planned: Err(StopWait::ClusterStopped.into()) };
    let mut result = CheckResult::new("a stop of the cluster is in force");
    result.add_blocker(StopWait::ClusterStopped);

    let checks = vec![question.finish_check(CheckName::Budgets, &view.seen.pve.first, Ok(result))];
    (Verdict { node: node.clone(), at: view.now, checks, cards: Vec::new() }, question.planned)
}
