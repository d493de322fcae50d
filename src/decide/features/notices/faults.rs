//! Notices about faults that open no case, and about alarms on many nodes at once.

use pitlane_model::alert::AlertEpisode;
use pitlane_model::case::Worker;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::fault::noun_of_class;
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::NoticeEvent;
use pitlane_model::monitor::labels::{AlertOrigin, BMC_REFUSAL_LABEL, is_about_silent_bmc};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::rules::{FaultResponse, Policy};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;

use super::text::notice_text;
use super::{NoticeDraft, add_journaled_notice, add_notice};
use crate::rules::part_places::find_part_place;
use crate::view::{AlarmStorm, DecisionView, Reading, fault_confirmation, latest_period_start};

/// The fault class of the built-in policy for nodes that are down.
const NODE_DOWN: &str = "node-down";

/// Adds notices for faults that open no case. Each fault is paged or recorded once, and again only if it clears and
/// comes back.
pub(crate) fn add_fault_notices(view: &DecisionView, decision: &mut TurnDecision) {
    for storm in view.storms.iter().filter(|storm| storm.confirmed) {
        add_storm_notice(storm, view, decision);
    }
    for episode in view.seen.episodes.iter().filter(|episode| episode.is_firing()) {
        add_unread_bmc_notice(episode, view, decision);
    }

    // Known faults are reported even while Ceph is down and some alerts cannot be mapped to a node.
    for fault in view.derived.faults.as_slice() {
        let Some(policy) = view.rules.find_policy(&fault.policy) else { continue };
        if let Some(response) = response_due_to_fault(fault, policy, view) {
            add_fault_notice(fault, policy, response, view, decision);
        }
    }
}

/// How the fault is reported; `None` if it gets no notice of its own in this turn.
fn response_due_to_fault(fault: &Fault, policy: &Policy, view: &DecisionView) -> Option<FaultResponse> {
    let node = &fault.key.node;
    let is_node_down = policy.class == NODE_DOWN;
    if is_node_down && (is_rebooting_in_round(node, view) || is_with_the_technician(node, view)) {
        return None;
    }

    // A fault that opens a case is reported by that case.
    let response = policy.respond.action;
    if response.needs_case() || fault_confirmation(fault, policy, view.now).is_none() {
        return None;
    }
    if response != FaultResponse::Page {
        return Some(response);
    }

    if is_node_down && is_page_left_to_outage(&fault.key, view) {
        return Some(FaultResponse::Record);
    }

    // A storm's page stands for all its faults.
    let is_in_storm = view.storms.iter().any(|storm| storm.faults.contains(&fault.key));
    if is_in_storm || !fault.is_firing() {
        return None;
    }
    Some(FaultResponse::Page)
}

/// The node's outage pages, and names the guests. An alert that has paged first keeps its need until then.
fn is_page_left_to_outage(fault: &FaultKey, view: &DecisionView) -> bool {
    let outage = view.state.outages.iter().find(|outage| outage.node == fault.node && outage.is_node_offline());
    let Some(outage) = outage else { return false };

    let id_prefix = notice_id_prefix(fault);
    let has_alert_paged = view.state.needs.iter().any(|need| need.notice.0.starts_with(&id_prefix));
    outage.response.is_reported() || !has_alert_paged
}

fn notice_id_prefix(fault: &FaultKey) -> String {
    format!("fault/{}/{}/", fault.node, fault.class)
}

fn add_fault_notice(
    fault: &Fault,
    policy: &Policy,
    response: FaultResponse,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let FaultKey { node, class, component } = &fault.key;
    let part = find_part_place(&fault.key, None, view.seen).describe_part(component);
    let since = latest_period_start(fault, policy, view.now);
    let what = format!("{} {part}", noun_of_class(class));
    let title =
        if class == NODE_DOWN { format!("{node} is down; look at it") } else { format!("{node}: {}", what.trim_end()) };
    let text = notice_text(
        if response == FaultResponse::Page { Page(PageCause::Alert) } else { Tell },
        &format!("{}{component}/{since}", notice_id_prefix(&fault.key)),
        title,
        "moves nothing: the policy pages the on-call person for this.",
        format!("look at {node}; it fires since {since}"),
    );
    let draft = NoticeDraft::new(text, view).under_policy(Some(policy), view);
    let mut draft = NoticeDraft { node: Some(node.clone()), ..draft };

    let fault = fault.key.clone();
    if response == FaultResponse::Record {
        let event = |_| NoticeEvent::FaultRecorded { fault };
        draft.remove_recipients();
        add_journaled_notice(draft, event, view, decision);
    } else {
        add_journaled_notice(draft, |nobody| NoticeEvent::Paged { fault, nobody }, view, decision);
    }
}

/// Nothing watches the fans of a node whose BMC is not read, so the operators are told even if the policy only records
/// it. A silent BMC may recover by itself, and is reported once its policy confirms the fault. One that is another
/// server's, or refuses the account, needs a person.
fn add_unread_bmc_notice(episode: &AlertEpisode, view: &DecisionView, decision: &mut TurnDecision) {
    if !is_about_silent_bmc(&episode.labels) || AlertOrigin::of_labels(&episode.labels) != AlertOrigin::Monitor {
        return;
    }
    let Some(node) = episode.labels.get("node").map(NodeName::from) else { return };

    let mut faults = view.derived.faults.iter();
    let fault = faults.find(|fault| fault.episodes.iter().any(|one| one.fingerprint == episode.fingerprint));
    let policy = fault.and_then(|fault| view.rules.find_policy(&fault.policy));
    let refusal = episode.labels.get(BMC_REFUSAL_LABEL);

    let id = match (refusal, fault.zip(policy)) {
        (Some(_), _) => format!("bmc-refused/{node}/{}", episode.starts_at),
        (None, None) => format!("bmc-silent/{node}/{}", episode.starts_at),
        // Any other response notifies by itself.
        (None, Some((_, policy))) if policy.respond.action != FaultResponse::Record => return,
        (None, Some((fault, policy))) if fault_confirmation(fault, policy, view.now).is_none() => return,
        (None, Some((fault, policy))) => format!("bmc-silent/{node}/{}", latest_period_start(fault, policy, view.now)),
    };
    let text = notice_text(
        Tell,
        &id,
        format!("The BMC of {node} is not read: {}", join_into_one_line(refusal.unwrap_or("it does not answer"))),
        "takes no readings from this BMC.",
        format!("check the BMC; pitlane hardware {node} says why it is not read"),
    );
    let draft = NoticeDraft::new(text, view).under_policy(policy, view);
    add_notice(NoticeDraft { node: Some(node), ..draft }, false, view, decision);
}

fn add_storm_notice(storm: &AlarmStorm, view: &DecisionView, decision: &mut TurnDecision) {
    let AlarmStorm { class, domain, nodes, since, .. } = storm;
    let policy = view.rules.find_policy(&storm.policy);
    let place = domain.as_deref().unwrap_or("the cluster");
    let text = notice_text(
        Page(PageCause::Alert),
        &format!("storm/{class}/{place}/{since}"),
        format!("{class} on {} nodes of {place} at once: {}", nodes.len(), format_list(nodes)),
        "drains none of them: this is probably a cooling or power problem. Nodes that are already out still return \
         to service.",
        "check cooling, power and the alert rule; pitlane drain NODE --when-clear takes one out all the same"
            .to_owned(),
    );
    let event = |nobody| NoticeEvent::CorrelatedAlarms { class: class.clone(), nodes: nodes.clone(), nobody };
    add_journaled_notice(NoticeDraft::new(text, view).under_policy(policy, view), event, view, decision);
}

/// Whether a round is rebooting the node, so that its being down pages nobody. If it stays down, its case calls a
/// person.
fn is_rebooting_in_round(node: &NodeName, view: &DecisionView) -> bool {
    let mut works = view.state.cases.iter().filter(|case| &case.node == node).filter_map(|case| case.work.as_ref());
    // The alert keeps firing for a few minutes after the node is back.
    let online = view.cluster().is_known_and("somebody is paged", |cluster| cluster.is_online(node));
    works.any(|work| {
        // While pitlane is paused, the case does not report a node that stays down. So suppress the page only for the
        // expected duration of the reboot.
        let watched =
            view.name_of_pausing_person_or_file().is_none() || age_at(view.now, work.since) < work.back_within.0;
        (matches!(work.stage, WorkStage::Rebooting { .. }) && watched) || (online && work.result.back_after.is_some())
    })
}

/// Whether the node was handed over to be switched off, so that its being down pages nobody. If it stays down, a person
/// is called when the case's time limit passes.
fn is_with_the_technician(node: &NodeName, view: &DecisionView) -> bool {
    use pitlane_model::case::Phase::{HandedOver, Proving};
    let mut cases = view.state.cases.iter().filter(|case| &case.node == node && case.worker() == Worker::Technician);
    cases.any(|case| matches!(&case.phase, HandedOver { handover, .. } | Proving { handover, .. } if !handover.is_node_in_service()))
}
