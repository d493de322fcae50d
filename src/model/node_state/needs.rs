//! What operators have to do about a node. A case has only one wait, but can need an operator for several things at
//! once: a customer's objection stands while the case waits for its date or for another node.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::NodeFailure;
use crate::case::{Case, Phase};
use crate::customers::{ContactStatus, Correspondence};
use crate::ids::{CaseId, CustomerId, GuestId, NodeName};
use crate::owed::GuestProblem;
use crate::state::StoredState;
use crate::text::words::{format_count, format_list};
use crate::time::Time;
use crate::wait::{ApprovalWait, ClusterWait, CustomerWait, Wait};

/// One thing that an operator has to do. The variants are ordered from the most to the least urgent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "need")]
pub enum OperatorNeed {
    /// The cluster has no quorum. Every node has this need.
    Quorum {
        is_missing: bool,
    },
    /// The node has rejoined without a reboot after its guests were recovered elsewhere.
    Reboot,
    /// The node has failed; [`NodeFailure::next_step`] says what to do.
    Recovery,
    /// The technician waits for an answer, or the work is stopped until an operator lets it go on.
    Answer,
    Approval,
    /// The case's wait ends only when an operator acts.
    Blocked,
    /// A guest does not run, although no case waits for an operator because of it.
    GuestDown {
        /// The guest, if it waits for HA's silent worker on this node. `None` for a guest of the node's case.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        waiting_for_ha: Option<GuestId>,
    },
    /// A confirmed fault waits for the date of planned work.
    FaultBeforeDate,
    /// An operator was paged about the node, and the cause lasts. The assessment says what it is.
    Paged,
    /// Customers were promised a call.
    Customers {
        objections: usize,
        calls: usize,
    },
}

/// A customer's objection or wish for a call, in their own words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerObjection {
    pub customer: CustomerId,
    /// The name in the customer list, or the ID if the list lacks it.
    pub name: String,
    /// The customer asks for a call, not for another date.
    pub wants_call: bool,
    pub text: String,
    pub at: Time,
}

pub(super) fn collect_needs(
    state: &StoredState,
    node: &NodeName,
    case: Option<&Case>,
    failure: Option<&NodeFailure>,
) -> Vec<OperatorNeed> {
    let mut needs = Vec::new();
    if state.guests_that_may_run_twice(node).is_some() {
        needs.push(OperatorNeed::Reboot);
    }
    // The repair is an operator's task only until a case has the node, or an operator closes the recovery.
    let is_repair_arranged = |failure: &NodeFailure| !failure.has_plan || case.is_some_and(Case::is_holding_node);
    if failure.is_some_and(|failure| !(failure.only_repair_remains() && is_repair_arranged(failure))) {
        needs.push(OperatorNeed::Recovery);
    }
    let Some(case) = case else { return needs };
    let open = state.open_objections(case.id);
    let calls = open.iter().filter(|objection| objection.wants_call).count();
    // These waits only repeat a need that is listed by itself.
    let is_wait_listed = match &case.wait {
        Some(Wait::Customer(CustomerWait::CustomersObject { .. })) => !open.is_empty(),
        Some(Wait::Cluster(ClusterWait::NodeNeverOff { .. })) => needs.contains(&OperatorNeed::Reboot),
        // The pause calls an operator by itself, and holds up nothing that waits for its date.
        Some(Wait::Approval(ApprovalWait::Paused { .. })) if case.schedule.pending_date().is_some() => true,
        _ => matches!(case.phase, Phase::Stranded { .. } | Phase::Preparing { .. }) && !needs.is_empty(),
    };
    let hold = case.conversation.hold();
    if case.is_answer_awaited() {
        needs.push(OperatorNeed::Answer);
    }
    let is_blocked = match &hold {
        Some(_) if matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. }) => true,
        Some(hold) => case.wait.as_ref().is_some_and(|wait| wait != hold && wait.needs_operator_action()),
        None => case.needs_a_person(),
    };
    if case.needs_approval() {
        needs.push(OperatorNeed::Approval);
    } else if is_blocked && !is_wait_listed {
        needs.push(OperatorNeed::Blocked);
    }
    if needs.is_empty() && has_guest_that_stays_down(case) {
        needs.push(OperatorNeed::GuestDown { waiting_for_ha: None });
    }
    if case.has_undecided_fault() {
        needs.push(OperatorNeed::FaultBeforeDate);
    }
    if !open.is_empty() {
        needs.push(OperatorNeed::Customers { objections: open.len() - calls, calls });
    }
    needs
}

/// pitlane first tries to start a guest itself, except in mode `observe`.
fn has_guest_that_stays_down(case: &Case) -> bool {
    let only_observes = matches!(case.wait, Some(Wait::Approval(ApprovalWait::ObserveOnly)));
    case.owed.unhealthy.values().any(|guest| guest.is_reported || (only_observes && guest.how == GuestProblem::Down))
}

impl StoredState {
    /// The objections and wishes for a call that no operator has settled. Customers are named by their IDs.
    pub fn open_objections(&self, case: CaseId) -> Vec<CustomerObjection> {
        if self.answers.iter().all(|answers| answers.case != case) {
            return Vec::new();
        }
        let correspondences = Correspondence::group_by_customer(case, &self.letters, &self.answers);
        let open = correspondences.into_iter().filter_map(|(customer, correspondence)| {
            let wants_call = match correspondence.contact_status() {
                ContactStatus::Objected => false,
                ContactStatus::WantsACall => true,
                _ => return None,
            };
            let answer = correspondence.current_answer().filter(|_| correspondence.needs_a_call())?;
            let name = customer.to_string();
            let text = answer.text.clone();
            Some(CustomerObjection { customer: customer.clone(), name, wants_call, text, at: answer.at })
        });
        open.collect()
    }
}

impl CustomerObjection {
    /// A headline such as `Brook Clinic objects`.
    pub fn headline(&self) -> String {
        format!("{} {}", self.name, if self.wants_call { "wants a call" } else { "objects" })
    }
}

impl fmt::Display for OperatorNeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Quorum { is_missing: true } => f.write_str("it is missing, and the cluster has no quorum"),
            Self::Quorum { is_missing: false } => f.write_str("it has no quorum"),
            Self::Reboot => f.write_str("it was never off, so recovered guests may run twice; reboot it at once"),
            Self::Recovery => f.write_str("the node has to be recovered"),
            Self::Answer => f.write_str("the technician waits for an answer"),
            Self::Approval => f.write_str("the plan has to be approved"),
            Self::Blocked => f.write_str("the case cannot go on by itself"),
            Self::GuestDown { waiting_for_ha: Some(guest) } => write!(
                f,
                "HA cannot start guest {guest}, because pve-ha-lrm does not report; \
                 run systemctl enable --now pve-ha-lrm pve-ha-crm on the node"
            ),
            Self::GuestDown { waiting_for_ha: None } => f.write_str("a guest that ran before the work does not run"),
            Self::FaultBeforeDate => f.write_str("a part fails before the planned date; decide whether it can wait"),
            Self::Paged => f.write_str("an urgent problem lasts"),
            Self::Customers { objections, calls } => {
                let kinds = [(objections, "objects", "object"), (calls, "wants a call", "want a call")];
                let parts = kinds.into_iter().filter(|(count, ..)| *count > 0).map(|(count, one, several)| {
                    format!("{} {}", format_count(count, "customer"), if count == 1 { one } else { several })
                });
                f.write_str(&format_list(parts))
            }
        }
    }
}
