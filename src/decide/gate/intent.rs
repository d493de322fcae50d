//! What an action does and why, as far as the gate's rules need to know.

use pitlane_model::case::{Case, Phase};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{RestoreJob, RestoreStep};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::Wait;

use crate::ha;
use crate::view::DecisionView;

/// The pairs of effect and purpose that pitlane has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ActionKind {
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
    /// Sets noout, a silence or an LED, moves Ceph's manager, or opens a work order.
    Hold,
    /// A job that no guest notices: a refresh of package lists, a check, the removal of a test copy.
    Chore,
    /// Undoes a hold, cancels a migration, or writes to an open work order.
    Release,
    /// Cancels a job of `pitlane-restore`.
    CallOff,
}

impl ActionKind {
    pub(super) fn of_helper_job(job: &HelperJob) -> Self {
        match job {
            HelperJob::Upgrade { .. } | HelperJob::Script { .. } | HelperJob::Reboot | HelperJob::InPlace { .. } => {
                Self::NodeJob
            }
            HelperJob::Refresh | HelperJob::Check { .. } => Self::Chore,
        }
    }
}

/// What a job of `pitlane-restore` is for.
#[derive(Clone, Copy)]
pub(crate) enum ScriptPurpose {
    Recover,
    PutBack,
    Failback,
    RestoreTest,
}

pub(crate) struct Intent<'a> {
    pub(super) kind: ActionKind,
    pub(super) case: Option<&'a Case>,
    /// The guests that the action moves, starts or stops, each with the node that has it afterwards.
    pub(super) guests: Vec<(GuestId, NodeName)>,
}

impl<'a> Intent<'a> {
    pub(super) fn new(kind: ActionKind) -> Self {
        Self { kind, case: None, guests: Vec::new() }
    }

    pub(crate) fn for_guest(kind: ActionKind, guest: GuestId, node: &NodeName) -> Self {
        Self { kind, case: None, guests: vec![(guest, node.clone())] }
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
            StepAction::Migrate { guest, to, .. } if matches!(key, StepKey::MoveBack(_)) => {
                Self::for_guest(MoveBack, *guest, to)
            }
            StepAction::Migrate { guest, to, .. } if is_undoing => Self::for_guest(Return, *guest, to),
            StepAction::Migrate { guest, to, .. } => Self::for_guest(Evacuate, *guest, to),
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
            StepAction::BeginJob { job, .. } => Self::new(ActionKind::of_helper_job(job)),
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
        Ok(Self { case: Some(case), ..intent })
    }

    pub(crate) fn of_restore_job(job: &RestoreJob, purpose: ScriptPurpose) -> Self {
        let kind = match purpose {
            ScriptPurpose::Recover => ActionKind::Recover,
            ScriptPurpose::PutBack => ActionKind::PutBack,
            ScriptPurpose::Failback => ActionKind::Failback,
            ScriptPurpose::RestoreTest if job.steps == [RestoreStep::RemoveCopy] => ActionKind::Chore,
            ScriptPurpose::RestoreTest => ActionKind::RestoreTest,
        };
        match job.steps.iter().find_map(|step| node_receiving_guest(step, &job.node)) {
            Some(node) => Self::for_guest(kind, job.guest, node),
            None => Self::new(kind),
        }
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
    // In later phases maintenance only keeps guests off a node that a technician has.
    let Phase::Draining { clearance, .. } = &case.phase else { return Ok(Vec::new()) };
    let cluster = view.cluster()?;
    let mut guests = Vec::new();
    let planned = &clearance.plan().ha;
    let status = view.ha_status()?;
    let rules = view.ha_rules()?;
    let forecast = ha::forecast_ha_moves(&case.node, cluster, status, rules);
    for (id, _) in cluster.guests_on(&case.node).filter(|(id, _)| planned.contains_key(id)) {
        match &forecast {
            Some(forecast) => guests.extend(forecast.to.get(id).map(|node| (*id, node.clone()))),
            None => {
                let candidates = ha::candidate_nodes(*id, &case.node, cluster, status, rules)?;
                guests.extend(candidates.into_iter().map(|node| (*id, node)));
            }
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
        if guest.ha && is_away && !ha::is_failback_disabled(id, view.ha_rules()?) {
            guests.push((id, case.node.clone()));
        }
    }
    Ok(guests)
}
