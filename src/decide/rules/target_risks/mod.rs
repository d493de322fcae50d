//! For each guest, a node is sound, doubtful or unfit. This module finds what makes it doubtful. The planner uses sound
//! nodes first, and the gate sends a guest to a doubtful one only if a person has accepted that risk.

mod failing_storage;
mod fresh_disks;

pub(crate) use fresh_disks::{FRESH_DISK_READING, ensure_disks_are_freshly_read, list_disk_copies};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::plan::Plan;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{AccessWait, ReadingSource, TargetRisk, Wait};

use super::migratability::MigrationTargets;
use super::targets::{MigrationObstacle, is_only_lost_redundancy};
use crate::view::DecisionView;

/// One risk of a guest's move to a node.
#[derive(Clone, Debug)]
pub(crate) struct MoveRisk {
    pub guest: GuestId,
    pub node: NodeName,
    pub risk: TargetRisk,
    /// A phrase that follows the node's name.
    pub why: String,
    pub help: String,
}

impl MoveRisk {
    pub(crate) fn needs_consent(&self) -> bool {
        self.risk != TargetRisk::PartInRepair
    }

    pub(crate) fn is_accepted_by(&self, approved: &Plan) -> bool {
        let key = self.risk.consent_key(self.guest, &self.node);
        !self.needs_consent() || approved.warnings.iter().any(|warning| warning.consent_keys().contains(&key))
    }
}

/// The risks for the guest on each of `nodes`, in the drain of `leaving`.
///
/// # Errors
/// The cluster or the faults are not observed.
pub(crate) fn list_move_risks<'n>(
    id: GuestId,
    nodes: impl IntoIterator<Item = &'n NodeName>,
    leaving: &NodeName,
    view: &DecisionView,
) -> Result<Vec<MoveRisk>, Wait> {
    let guest = view.listed_guest(id)?;
    // If unknown, HA already moves the guest. Otherwise the plan and the gate wait for it.
    let Ok(detail) = view.guest_detail(id) else { return Ok(Vec::new()) };
    let targets = MigrationTargets::for_drain(id, guest, detail, leaving, view)?;
    // A guest that is off needs nothing of a node, and goes home before anybody relies on it there.
    let is_running = detail.current_power(guest.power) != PowerState::Stopped;

    let mut risks = Vec::new();
    for node in nodes {
        let mut add = |risk, why, help| risks.push(MoveRisk { guest: id, node: node.clone(), risk, why, help });

        if view.nodes_with_part_in_repair()?.contains(node) {
            add(TargetRisk::PartInRepair, "waits for a power supply or a fan".to_owned(), String::new());
        }

        let faults = view.draining_faults_by_node()?.get(node).into_iter().flatten();
        let lost_parts: Vec<_> = faults.filter(|fault| is_only_lost_redundancy(fault)).collect();
        if !lost_parts.is_empty() {
            let why = format!("has lost its redundancy ({})", format_list(lost_parts));
            add(TargetRisk::LostRedundancy, why, format!("accept that, or repair {node} first"));
        }

        if let Some(fault) = failing_storage::find_fault_under_copied_disks(detail, node, leaving, view)? {
            let why = format!("would hold the only copy of local disks on failing storage ({fault})");
            add(TargetRisk::FailingDisk, why, format!("repair {node} first, or make room on another node"));
        }

        for doubt in targets.unverified_needs(node, true).into_iter().filter(|_| is_running) {
            if let Some(risk) = doubt.risk {
                add(risk, doubt.reason, doubt.remedy);
            }
        }
    }
    Ok(risks)
}

/// A risk of the move that has appeared since the case's plan was approved.
///
/// # Errors
/// Something is not observed. That includes a list of the node that came late, which is no reason for a new plan.
pub(crate) fn find_unaccepted_risk(
    id: GuestId,
    node: &NodeName,
    case: &Case,
    view: &DecisionView,
) -> Result<Option<MigrationObstacle>, Wait> {
    ensure_disks_are_freshly_read(id, node, case, view)?;
    let mut risks = list_move_risks(id, [node], &case.node, view)?;
    risks.retain(MoveRisk::needs_consent);
    if let Phase::Draining { clearance, .. } = &case.phase {
        risks.retain(|risk| !risk.is_accepted_by(clearance.plan()));
    }

    match risks.iter().find(|found| found.risk != TargetRisk::Unread).or(risks.first()) {
        Some(MoveRisk { risk: TargetRisk::Unread, why, .. }) => {
            let why = UnseenReason::Unknown(PortError::BadResponse(format!("{node} {why}")));
            Err(AccessWait::CannotSee { source: ReadingSource::Survey, why }.into())
        }
        found => Ok(found.map(|found| MigrationObstacle::new(format!("it {}", found.why), &found.help))),
    }
}
