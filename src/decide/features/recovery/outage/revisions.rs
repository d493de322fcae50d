//! The facts that each request about a recovery depends on.

use pitlane_model::ids::GuestId;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{Outage, RecoveryRequest};
use pitlane_model::revision::{LastDecision, SubjectFacts};

use crate::view::DecisionView;

/// `None` if the request needs no revision.
pub(crate) fn facts_of_recovery_request(
    request: &RecoveryRequest,
    outages: &[Outage],
    view: &DecisionView,
) -> Option<SubjectFacts> {
    match request {
        RecoveryRequest::Begin { node, .. } | RecoveryRequest::Close { node } => {
            Some(Outage::facts_of_node(node, outages))
        }
        RecoveryRequest::Off { node, .. } => Some(Outage::facts_of_confirmation(node, outages, view.seen.blind_since)),
        RecoveryRequest::PowerOn { node } => Some(Outage::facts_of_power_on(node, outages)),
        RecoveryRequest::Failback { node, .. } => Some(Outage::facts_of_failback(node, outages)),
        RecoveryRequest::Done { guest }
        | RecoveryRequest::Skip { guest, .. }
        | RecoveryRequest::Failed { guest, .. }
        | RecoveryRequest::Retry { guest }
        | RecoveryRequest::Choose { guest, .. } => {
            let outages = with_discarded_plan(*guest, outages, &view.state.outages);
            Some(Outage::facts_of_guests([*guest], &outages))
        }
        // The request names the plan's hash.
        RecoveryRequest::Approve { .. } => None,
        // The request names the healthy guests that it may stop.
        RecoveryRequest::PowerOff { .. } => None,
        // It only stops work.
        RecoveryRequest::Stop { .. } => None,
        // They only add a restore test.
        RecoveryRequest::Tried { .. } | RecoveryRequest::Test { .. } => None,
    }
}

/// Fresh backup lists discard a plan before the turn's requests are applied, and the turn plans again after them.
/// Nobody can have seen that gap, so the stored plan counts.
fn with_discarded_plan(guest: GuestId, outages: &[Outage], stored_outages: &[Outage]) -> Vec<Outage> {
    let mut outages = outages.to_vec();
    for outage in &mut outages {
        let key = outage.key();
        let stored = stored_outages.iter().find(|stored| stored.key() == key);
        let restore = outage.lines.iter_mut().find(|restore| restore.recovery_info.guest == guest);
        if let Some((restore, stored)) = restore.zip(stored.and_then(|stored| stored.find_restore(guest)))
            && !restore.has_restore_method()
        {
            restore.restore_plan.clone_from(&stored.restore_plan);
        }
    }
    outages
}

/// Remembers who decided, so that the refusal of an older request can name them.
pub(super) fn record_decision(request: &RecoveryRequest, decision: LastDecision, outages: &mut [Outage]) {
    let is_meant = |outage: &Outage| match request {
        RecoveryRequest::Begin { node, .. }
        | RecoveryRequest::Off { node, .. }
        | RecoveryRequest::PowerOff { node, .. }
        | RecoveryRequest::PowerOn { node }
        | RecoveryRequest::Approve { node, .. }
        | RecoveryRequest::Failback { node, .. }
        | RecoveryRequest::Stop { node }
        | RecoveryRequest::Close { node } => &outage.node == node,
        RecoveryRequest::Done { guest }
        | RecoveryRequest::Skip { guest, .. }
        | RecoveryRequest::Failed { guest, .. }
        | RecoveryRequest::Retry { guest }
        | RecoveryRequest::Choose { guest, .. } => {
            !outage.response.is_closed() && outage.find_restore(*guest).is_some()
        }
        RecoveryRequest::Tried { .. } | RecoveryRequest::Test { .. } => false,
    };

    if let Some(outage) = outages.iter_mut().rfind(|outage| is_meant(outage)) {
        outage.last_decision = Some(decision);
    }
}
