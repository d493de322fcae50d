//! What an action does and why, as far as the gate's rules need to know.

use pitlane_model::case::{Case, Phase};
use pitlane_model::cluster_stop::{ClusterStop, StopAction};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::on_off::OnOff;
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::{GuestRestore, Outage, PowerOrder, RestoreJob, RestoreStep, TestCopy};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::{HaWait, Wait};

use crate::rules::ha::{candidate_nodes, forecast_ha_moves, is_failback_disabled, is_moved_by_ha};
use crate::view::DecisionView;

/// Declares [`ActionKind`] together with the list of its variants, so that the manual's table cannot miss one.
macro_rules! action_kinds {
    ($($(#[$doc:meta])* $kind:ident,)*) => {
        /// The pairs of effect and purpose that pitlane has.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum ActionKind {
            $($(#[$doc])* $kind,)*
        }

        #[cfg(test)]
        pub(super) const ALL_ACTION_KINDS: &[ActionKind] = &[$(ActionKind::$kind,)*];
    };
}

action_kinds! {
    /// A migration of a drain.
    Evacuate,
    /// Begins HA maintenance, upon which HA moves its guests away.
    HaEvacuate,
    /// Shuts down a guest that cannot move.
    Shutdown,
    /// Takes a guest that does not start back to where it ran.
    MoveBack,
    /// Starts a guest that went down during a case.
    Restart,
    /// A migration home at the end of a case.
    Return,
    /// Ends HA maintenance, upon which HA moves its guests home.
    HaReturn,
    /// Starts or resumes a guest that pitlane left stopped or frozen.
    UndoStop,
    /// Installs packages, runs a script or reboots.
    NodeJob,
    Recover,
    /// Gives a guest its parked configuration file back.
    PutBack,
    Failback,
    RestoreTest,
    Power,
    DisarmHa,
    /// Shuts a guest down because the whole cluster is stopped.
    ClusterShutdown,
    ForceStop,
    /// Shuts a node down because the whole cluster is stopped.
    NodeOff,
    /// Sets noout, a silence or an LED, moves Ceph's manager, or opens a work order.
    Hold,
    /// A job that no guest notices: a refresh of package lists, a download, a check, the removal of a test copy.
    Chore,
    /// Undoes a hold, arms HA, cancels a migration, or writes to an open work order.
    Release,
    /// Cancels a job of `pitlane-restore`.
    CallOff,
}

impl ActionKind {
    fn of_helper_job(job: &HelperJob) -> Self {
        match job {
            HelperJob::Upgrade { .. } | HelperJob::Script { .. } | HelperJob::Reboot | HelperJob::InPlace { .. } => {
                Self::NodeJob
            }
            HelperJob::Refresh | HelperJob::Download | HelperJob::Check { .. } => Self::Chore,
        }
    }
}

/// What a job of `pitlane-restore` is for.
#[derive(Clone, Copy)]
pub(crate) enum ScriptPurpose<'a> {
    Recover(&'a Outage, &'a GuestRestore),
    PutBack,
    Failback(&'a Outage),
    RestoreTest(&'a TestCopy),
    RemoveCopy,
}

/// What exactly is sent, with the record that asks for it as this turn has left it.
pub(super) enum ActionDetail<'a> {
    None,
    Migration(MoveMethod),
    HelperJob(HelperJob),
    Script(&'a RestoreJob, ScriptPurpose<'a>),
    Power(&'a PowerOrder),
    ClusterStop(&'a ClusterStop, &'a StopAction),
}

pub(crate) struct Intent<'a> {
    pub(super) kind: ActionKind,
    pub(super) case: Option<&'a Case>,
    /// The guests that the action moves, starts or stops, each with the node that has it afterwards.
    pub(super) guests: Vec<(GuestId, NodeName)>,
    pub(super) detail: ActionDetail<'a>,
}

impl<'a> Intent<'a> {
    pub(super) fn new(kind: ActionKind) -> Self {
        Self { kind, case: None, guests: Vec::new(), detail: ActionDetail::None }
    }

    pub(crate) fn for_guest(kind: ActionKind, guest: GuestId, node: &NodeName) -> Self {
        Self { guests: vec![(guest, node.clone())], ..Self::new(kind) }
    }

    /// The recovery of the guest, if this action is its failback.
    pub(super) fn recovery_before_failback(&self, guest: GuestId) -> Option<&'a GuestRestore> {
        let ActionDetail::Script(_, ScriptPurpose::Failback(outage)) = self.detail else { return None };
        outage.find_restore(guest)
    }

    pub(crate) fn in_case(self, case: &'a Case) -> Self {
        Self { case: Some(case), ..self }
    }

    pub(super) fn of_migration(kind: ActionKind, guest: GuestId, to: &NodeName, method: MoveMethod) -> Self {
        Self { detail: ActionDetail::Migration(method), ..Self::for_guest(kind, guest, to) }
    }

    pub(super) fn of_helper_job(job: &HelperJob) -> Self {
        Self { detail: ActionDetail::HelperJob(job.clone()), ..Self::new(ActionKind::of_helper_job(job)) }
    }

    pub(super) fn of_power_order(order: &'a PowerOrder) -> Self {
        Self { detail: ActionDetail::Power(order), ..Self::new(ActionKind::Power) }
    }

    pub(super) fn of_stop_action(action: &'a StopAction, stop: &'a ClusterStop) -> Self {
        use ActionKind::*;
        let intent = match action {
            StopAction::DisarmHa { .. } => Self::new(DisarmHa),
            StopAction::Noout { to: OnOff::On, .. } => Self::new(Hold),
            StopAction::ArmHa | StopAction::Noout { to: OnOff::Off, .. } => Self::new(Release),
            StopAction::EndBackup { .. } => Self::new(ClusterShutdown),
            StopAction::Shutdown { guest, on, .. } => Self::for_guest(ClusterShutdown, *guest, on),
            StopAction::ForceStop { guest, on, .. } => Self::for_guest(ForceStop, *guest, on),
            StopAction::Start { guest, on, .. } => Self::for_guest(UndoStop, *guest, on),
            StopAction::NodeOff { .. } => Self::new(NodeOff),
        };
        Self { detail: ActionDetail::ClusterStop(stop, action), ..intent }
    }

    pub(super) fn of_step(
        action: &StepAction,
        key: &StepKey,
        case: &'a Case,
        view: &DecisionView,
    ) -> Result<Self, Wait> {
        use ActionKind::*;
        let is_undoing = matches!(case.phase, Phase::GivingBack { .. });

        let intent = match action {
            StepAction::Migrate { guest, to, how, .. } if matches!(key, StepKey::MoveBack(_)) => {
                Self::of_migration(MoveBack, *guest, to, *how)
            }
            StepAction::Migrate { guest, to, how, .. } if is_undoing => Self::of_migration(Return, *guest, to, *how),
            StepAction::Migrate { guest, to, how, .. } => Self::of_migration(Evacuate, *guest, to, *how),
            StepAction::Start { guest, on, .. } if is_undoing || matches!(key, StepKey::Resume(_)) => {
                Self::for_guest(UndoStop, *guest, on)
            }
            StepAction::Start { guest, on, .. } => Self::for_guest(Restart, *guest, on),
            StepAction::Shutdown { guest, on, .. } => Self::for_guest(Shutdown, *guest, on),
            StepAction::Maintenance { to: OnOff::On, .. } => {
                Self { guests: guests_that_ha_moves_away(case, view)?, ..Self::new(HaEvacuate) }
            }
            StepAction::Maintenance { to: OnOff::Off, .. } => {
                Self { guests: guests_that_ha_moves_home(case, view)?, ..Self::new(HaReturn) }
            }
            StepAction::BeginJob { job, .. } => Self::of_helper_job(job),
            StepAction::FailMgr { .. }
            | StepAction::Noout { to: OnOff::On, .. }
            | StepAction::Locate { to: OnOff::On, .. }
            | StepAction::Silence { .. }
            | StepAction::OpenWorkOrder { .. }
            | StepAction::ReopenWorkOrder { .. } => Self::new(Hold),
            StepAction::Noout { to: OnOff::Off, .. }
            | StepAction::Locate { to: OnOff::Off, .. }
            | StepAction::EndSilence { .. }
            | StepAction::CancelTask { .. }
            | StepAction::Comment { .. }
            | StepAction::CloseWorkOrder { .. } => Self::new(Release),
        };

        Ok(intent.in_case(case))
    }

    pub(crate) fn of_restore_job(job: &'a RestoreJob, purpose: ScriptPurpose<'a>) -> Self {
        let kind = match purpose {
            ScriptPurpose::Recover(..) => ActionKind::Recover,
            ScriptPurpose::PutBack => ActionKind::PutBack,
            ScriptPurpose::Failback(_) => ActionKind::Failback,
            ScriptPurpose::RestoreTest(_) => ActionKind::RestoreTest,
            ScriptPurpose::RemoveCopy => ActionKind::Chore,
        };
        let intent = match job.steps.iter().find_map(|step| node_receiving_guest(step, &job.node)) {
            Some(node) => Self::for_guest(kind, job.guest, node),
            None => Self::new(kind),
        };
        Self { detail: ActionDetail::Script(job, purpose), ..intent }
    }
}

fn node_receiving_guest<'a>(step: &'a RestoreStep, job_node: &'a NodeName) -> Option<&'a NodeName> {
    if let RestoreStep::Migrate { to, .. } | RestoreStep::MoveConfig { to, .. } = step {
        return Some(to);
    }
    matches!(step, RestoreStep::Restore { .. } | RestoreStep::RestoreCopy { .. } | RestoreStep::Start)
        .then_some(job_node)
}

/// Where HA's choice cannot be predicted, a guest is listed with each node that HA may choose.
fn guests_that_ha_moves_away(case: &Case, view: &DecisionView) -> Result<Vec<(GuestId, NodeName)>, Wait> {
    let cluster = view.cluster()?;
    let mut leaving = Vec::new();
    for (id, guest) in cluster.guests_on(&case.node) {
        // During a drain, `plan.ha` lists the guests that the approved plan leaves to HA.
        let is_leaving = if let Phase::Draining { clearance, .. } = &case.phase {
            clearance.plan().ha.contains_key(id)
        } else {
            // Guests come back to a node that is out if somebody ends its maintenance.
            guest.ha && cluster.is_online(&case.node) && is_moved_by_ha(*id, view.ha_status()?, view.ha_rules()?)
        };
        if is_leaving {
            leaving.push(id);
        }
    }
    if leaving.is_empty() {
        return Ok(Vec::new());
    }

    let mut guests = Vec::new();
    let status = view.ha_status()?;
    let rules = view.ha_rules()?;
    let forecast = forecast_ha_moves(&case.node, cluster, status, rules);
    for id in leaving {
        match &forecast {
            Some(forecast) => guests.extend(forecast.to.get(id).map(|node| (*id, node.clone()))),
            None => match candidate_nodes(*id, &case.node, cluster, status, rules) {
                // HA leaves this guest where it is, and maintenance still keeps others off the node.
                Err(Wait::Ha(HaWait::HaNoCandidate { .. })) if !matches!(case.phase, Phase::Draining { .. }) => {}
                candidates => guests.extend(candidates?.into_iter().map(|node| (*id, node))),
            },
        }
    }
    Ok(guests)
}

fn guests_that_ha_moves_home(case: &Case, view: &DecisionView) -> Result<Vec<(GuestId, NodeName)>, Wait> {
    let cluster = view.cluster()?;
    let mut guests = Vec::new();
    for (id, debt) in case.owed.guests_to_return() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        let is_away = debt.home == case.node && guest.node != case.node && cluster.is_online(&guest.node);
        if guest.ha && is_away && !is_failback_disabled(id, view.ha_rules()?) {
            guests.push((id, case.node.clone()));
        }
    }
    Ok(guests)
}
