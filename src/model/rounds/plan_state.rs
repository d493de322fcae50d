//! How far the plan of a round is approved.

use serde::{Deserialize, Serialize};

use super::RoundPlan;
use crate::ids::Person;
use crate::plan::PlanApproval;

/// The approval state of a round's plan. If a node would get other packages than the approved ones, the plan changes
/// and needs a new approval.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "a cluster has only a few unfinished rounds")]
pub enum RoundPlanState {
    /// The nodes are still being read.
    #[default]
    Planning,
    /// The first plan awaits approval. A round that was refused, or stopped before the approval, stays in this state.
    Offered(PlanOffer),
    Approved(ApprovedRoundPlan),
    /// A plan with other packages awaits approval. Until then the approved one stays in force.
    ChangeOffered {
        approved: ApprovedRoundPlan,
        offer: PlanOffer,
    },
    /// The round ended while a changed plan had only the first of its two required approvals.
    ChangeAbandoned {
        approved: ApprovedRoundPlan,
        first_approver: Person,
    },
}

/// A plan that awaits approval.
#[derive(Clone, Debug, PartialEq)]
pub struct PlanOffer {
    pub plan: RoundPlan,
    /// The first approver, if the policy requires two.
    pub first_approver: Option<Person>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApprovedRoundPlan {
    pub plan: RoundPlan,
    pub approval: PlanApproval,
}

impl RoundPlanState {
    pub fn pending_offer(&self) -> Option<&PlanOffer> {
        match self {
            Self::Offered(offer) | Self::ChangeOffered { offer, .. } => Some(offer),
            Self::Planning | Self::Approved(_) | Self::ChangeAbandoned { .. } => None,
        }
    }

    pub fn approved_plan(&self) -> Option<&ApprovedRoundPlan> {
        match self {
            Self::Planning | Self::Offered(_) => None,
            Self::Approved(approved)
            | Self::ChangeOffered { approved, .. }
            | Self::ChangeAbandoned { approved, .. } => Some(approved),
        }
    }

    /// Whether any plan was approved, even if a changed one awaits approval.
    pub fn was_approved(&self) -> bool {
        self.approved_plan().is_some()
    }

    /// Offers a plan for approval. If the previous offer has the first of two approvals, that approval is kept only if
    /// the plan is the same.
    pub fn offer_plan_for_approval(&mut self, plan: RoundPlan) {
        if self.pending_offer().is_some_and(|offer| offer.plan == plan) {
            return;
        }
        let offer = PlanOffer { plan, first_approver: None };
        *self = match self.approved_plan().cloned() {
            Some(approved) => Self::ChangeOffered { approved, offer },
            None => Self::Offered(offer),
        };
    }

    /// Gives the offered plan, if there is one, a new hash because the round's date has changed.
    pub fn renew_offer_for_new_date(&mut self) {
        if let Self::Offered(offer) | Self::ChangeOffered { offer, .. } = self {
            offer.plan.timing_changes.count_change();
            offer.first_approver = None;
        }
        // Later offers are derived from the approved plan, and compared with it.
        if let Self::ChangeOffered { approved, offer } = self {
            approved.plan.timing_changes = offer.plan.timing_changes;
        }
    }

    /// Records the first of two approvals of the offered plan.
    pub fn record_first_approver(&mut self, approver: Person) {
        if let Self::Offered(offer) | Self::ChangeOffered { offer, .. } = self {
            offer.first_approver = Some(approver);
        }
    }

    /// Puts the offered plan in force with this approval.
    pub fn approve_offer(&mut self, approval: PlanApproval) {
        if let Some(offer) = self.pending_offer() {
            *self = Self::Approved(ApprovedRoundPlan { plan: offer.plan.clone(), approval });
        }
    }

    /// Puts a changed plan in force under the earlier approval.
    pub fn adopt_changed_plan(&mut self) {
        if let Self::ChangeOffered { approved, .. } = self {
            let approval = approved.approval.clone();
            self.approve_offer(approval);
        }
    }

    /// Drops a changed plan that is no longer needed, together with its first approval.
    pub fn withdraw_changed_plan(&mut self) {
        if let Self::ChangeOffered { approved, .. } = self {
            *self = Self::Approved(approved.clone());
        }
    }

    /// Drops a changed plan because the round ends.
    pub(super) fn abandon_changed_plan_at_round_end(&mut self) {
        if let Self::ChangeOffered { approved, offer } = self {
            let approved = approved.clone();
            *self = match offer.first_approver.take() {
                Some(first_approver) => Self::ChangeAbandoned { approved, first_approver },
                None => Self::Approved(approved),
            };
        }
    }
}
