//! The gate that every action passes in the turn that sends it. The loop executes only [`Cleared`] values, and only
//! this module can make one.
//!
//! Each rule is one file, which says for every [`ActionKind`] whether it is checked. Planners call the same functions
//! to choose, so a refusal here means that something has changed since the plan.

#![deny(clippy::wildcard_enum_match_arm)]

mod approval;
mod idle_node;
mod intent;
mod locks;
mod lost_storage;
mod mode;
mod node_off;
mod old_approval;
mod old_disks;
mod pause;
mod quorum;
mod requirements;
mod room;
mod second_failure;
mod served_storage;
mod target_fault;
mod target_in_service;
mod target_rebooted;
#[cfg(test)]
mod tests;

use std::ops::Deref;

pub(crate) use approval::ensure_move_is_in_plan;
pub(crate) use intent::{ActionKind, Intent, ScriptPurpose};
pub(crate) use mode::{ensure_orders_act, ensure_policy_acts};
pub(crate) use old_disks::{are_old_disks_given_up, describe_risk_to_old_disks};
use pitlane_model::call::{Call, JobStart};
use pitlane_model::case::Case;
use pitlane_model::cluster_stop::{ClusterStop, StopAction};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PveTask;
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::{Outage, PowerCall, PowerOrder, RestoreCallAction, RestoreJob};
use pitlane_model::state::TurnDecision;
use pitlane_model::step::Step;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::time_after;
use pitlane_model::wait::{ApprovalWait, ClusterWait, GuestWait, StorageWait, TargetWait, Wait};
pub(crate) use requirements::why_snapshots_block_failback;
pub(crate) use room::{find_shortage_for_evacuation, find_shortage_for_return};
pub(crate) use second_failure::{find_second_failure, why_failback_gives_way};
pub(crate) use served_storage::{describe_restart_of_server, restarts_to_migrate};
pub(crate) use target_fault::{ensure_no_fault_since_abort, find_faults_since_abort};
pub(crate) use target_in_service::find_case_against_failback;

use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// The rules with their names, in the order in which they are asked.
const RULES: [(&str, Rule); 17] = [
    ("pause", pause::rule_for),
    ("approval", approval::rule_for),
    ("old approval", old_approval::rule_for),
    ("mode", mode::rule_for),
    ("quorum", quorum::rule_for),
    ("node off", node_off::rule_for),
    ("second failure", second_failure::rule_for),
    ("target in service", target_in_service::rule_for),
    ("target's fault", target_fault::rule_for),
    ("target rebooted", target_rebooted::rule_for),
    ("locks", locks::rule_for),
    ("old disks", old_disks::rule_for),
    ("requirements", requirements::rule_for),
    ("room", room::rule_for),
    ("lost storage", lost_storage::rule_for),
    ("served storage", served_storage::rule_for),
    ("idle node", idle_node::rule_for),
];

type Rule = fn(ActionKind) -> RuleScope;

/// What one rule says about one kind of action.
enum RuleScope {
    Checked(fn(&Intent, &DecisionView) -> Result<(), Wait>),
    /// The rule could apply, and does not for this reason.
    Exempt(#[cfg_attr(not(test), expect(dead_code, reason = "only the manual shows it"))] &'static str),
    /// The action has nothing that the rule is about, such as a target.
    Unrelated,
}

/// Asks every rule about an action, without clearing it.
pub(crate) fn check_intent(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    RULES.iter().try_for_each(|(_, rule)| match rule(intent.kind) {
        RuleScope::Checked(check) => check(intent, view),
        RuleScope::Exempt(_) | RuleScope::Unrelated => Ok(()),
    })
}

/// Why the target is known to refuse an action that is only offered or printed. What is unread is checked when the
/// action is sent.
pub(crate) fn find_known_target_refusal(intent: &Intent, view: &DecisionView) -> Option<Wait> {
    let rules: [Rule; 3] = [target_in_service::rule_for, target_fault::rule_for, room::rule_for];
    rules.iter().find_map(|rule| match rule(intent.kind) {
        RuleScope::Checked(check) => check(intent, view).err().filter(is_refusal_final),
        RuleScope::Exempt(_) | RuleScope::Unrelated => None,
    })
}

/// Whether waiting for another turn would not help, so that the action should be given up.
pub(crate) fn is_refusal_final(refusal: &Wait) -> bool {
    matches!(
        refusal,
        Wait::Target(TargetWait::NoTarget { .. })
            | Wait::Approval(ApprovalWait::OutsideApproval { .. })
            | Wait::Cluster(ClusterWait::NodeNeverOff { .. })
            | Wait::Storage(StorageWait::GuestServesStorage { .. })
            | Wait::Guest(GuestWait::RestoredUnderOtherId { .. })
    )
}

fn refuse_target(guest: GuestId, node: &NodeName, obstacle: Option<MigrationObstacle>) -> Result<(), Wait> {
    let Some(obstacle) = obstacle else { return Ok(()) };
    let help = obstacle.specific_remedy();
    Err(TargetWait::NoTarget { guest, blockers: vec![(node.clone(), obstacle.why)], help }.into())
}

/// An action that has passed every rule.
#[derive(Debug)]
pub struct Cleared<A>(A);

impl<A> Deref for Cleared<A> {
    type Target = A;

    fn deref(&self) -> &A {
        &self.0
    }
}

fn clear_action<A>(action: A, intent: &Intent, view: &DecisionView) -> Result<Cleared<A>, Wait> {
    check_intent(intent, view)?;
    room::reserve_room(intent, view)?;
    Ok(Cleared(action))
}

pub(crate) fn clear_step(step: Step, key: &StepKey, case: &Case, view: &DecisionView) -> Result<Cleared<Step>, Wait> {
    let intent = Intent::of_step(&step.action, key, case, view)?;
    clear_action(step, &intent, view)
}

pub(crate) fn clear_job_start(start: JobStart, view: &DecisionView) -> Result<Cleared<Call<JobStart>>, Wait> {
    let intent = Intent::of_helper_job(&start.job);
    clear_call(start, &intent, view)
}

pub(crate) fn clear_stop_call(
    action: &StopAction,
    stop: &ClusterStop,
    view: &DecisionView,
) -> Result<Cleared<Call<StopAction>>, Wait> {
    clear_call(action.clone(), &Intent::of_stop_action(action, stop), view)
}

fn clear_call<A>(action: A, intent: &Intent, view: &DecisionView) -> Result<Cleared<Call<A>>, Wait> {
    let not_after = time_after(view.now, view.rules.limits.step_for.0);
    clear_action(Call { action, at: view.now, not_after }, intent, view)
}

/// Everything that one turn does to other systems, apart from notices.
#[derive(Debug, Default)]
pub struct ClearedActions {
    pub power_calls: Vec<Cleared<PowerCall>>,
    pub steps: Vec<Cleared<Step>>,
    pub restore_calls: Vec<Cleared<Call<RestoreCallAction>>>,
    pub work_calls: Vec<Cleared<Call<JobStart>>>,
    pub stop_calls: Vec<Cleared<Call<StopAction>>>,
    /// The IDs of the silences to end.
    pub leaked_silences: Vec<Cleared<String>>,
}

impl ClearedActions {
    pub(crate) fn begin_restore_job(
        &mut self,
        job: &RestoreJob,
        purpose: ScriptPurpose,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        self.add_restore_call(RestoreCallAction::Begin(job.clone()), &Intent::of_restore_job(job, purpose), view)
    }

    /// A cleanup is allowed whenever the migration that it prepares is.
    pub(crate) fn begin_failback_cleanup(
        &mut self,
        cleanup: &RestoreJob,
        migration: &RestoreJob,
        outage: &Outage,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let intent = Intent::of_restore_job(migration, ScriptPurpose::Failback(outage));
        self.add_restore_call(RestoreCallAction::Begin(cleanup.clone()), &intent, view)
    }

    /// Has the API carry out the job's migration, under the same rules as the script.
    pub(crate) fn request_failback_migration(
        &mut self,
        job: &RestoreJob,
        how: MoveMethod,
        outage: &Outage,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let action = RestoreCallAction::Migrate {
            guest: job.guest,
            kind: job.kind,
            from: job.node.clone(),
            to: outage.node.clone(),
            how,
        };
        self.add_restore_call(action, &Intent::of_restore_job(job, ScriptPurpose::Failback(outage)), view)
    }

    pub(crate) fn cancel_failback_migration(
        &mut self,
        task: &PveTask,
        home: &NodeName,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let action =
            RestoreCallAction::CancelMigration { upid: task.upid.clone(), on: task.node.clone(), home: home.clone() };
        self.add_restore_call(action, &Intent::new(ActionKind::Release), view)
    }

    pub(crate) fn start_container_after_failback(
        &mut self,
        job: &RestoreJob,
        home: &NodeName,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let action = RestoreCallAction::StartContainer { guest: job.guest, on: job.node.clone(), home: home.clone() };
        self.add_restore_call(action, &Intent::for_guest(ActionKind::UndoStop, job.guest, &job.node), view)
    }

    fn add_restore_call(
        &mut self,
        action: RestoreCallAction,
        intent: &Intent,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        self.restore_calls.push(clear_call(action, intent, view)?);
        Ok(())
    }

    /// Callers repeat this until the node reports the job's end.
    pub(crate) fn cancel_restore_job(&mut self, job: &RestoreJob, view: &DecisionView) {
        let action = RestoreCallAction::Cancel { node: job.node.clone(), id: job.id.clone() };
        self.restore_calls.extend(clear_call(action, &Intent::new(ActionKind::CallOff), view));
    }

    pub(crate) fn switch_power(
        &mut self,
        call: PowerCall,
        order: &PowerOrder,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        self.power_calls.push(clear_action(call, &Intent::of_power_order(order), view)?);
        Ok(())
    }

    /// A silence that may not be ended in this turn is found again in a later one.
    pub(crate) fn end_leaked_silences(&mut self, ids: impl IntoIterator<Item = String>, view: &DecisionView) {
        let intent = Intent::new(ActionKind::Release);
        self.leaked_silences.extend(ids.into_iter().flat_map(|id| clear_action(id, &intent, view)));
    }

    /// Lists the actions in the decision, for the store and for `pitlane explain`.
    pub(crate) fn record_in(&self, decision: &mut TurnDecision) {
        decision.power_calls = copy_actions(&self.power_calls).collect();
        decision.steps = copy_actions(&self.steps).collect();
        decision.restore_calls = copy_actions(&self.restore_calls).collect();
        decision.work_calls = copy_actions(&self.work_calls).collect();
        decision.stop_calls = copy_actions(&self.stop_calls).collect();
        decision.leaked = copy_actions(&self.leaked_silences).collect();
    }
}

fn copy_actions<A: Clone>(actions: &[Cleared<A>]) -> impl Iterator<Item = A> {
    actions.iter().map(|action| action.0.clone())
}
