//! Formats the state of nodes, and who must act, for `pitlane status` and `pitlane show`.

use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::{
    FailureCause, NextActor, NodeCondition, NodeFailure, NodeSituation, OperatorNeed, RecoveryStep,
};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{format_count, format_guest_ids};

use super::client::ServiceClient;
use crate::assessment::format_headline_and_detail;

/// Lists the nodes that are offline, have failed, or need somebody.
pub(crate) fn format_node_lines(status: &ServiceStatus) -> Message {
    format_offline_nodes(status) + format_failures_and_needs(status)
}

/// Lists the nodes that are offline without a case or a reported failure.
pub(crate) fn format_offline_nodes(status: &ServiceStatus) -> Message {
    // A service that reads no cluster sees no node, and the status says so once.
    if status.members.is_empty() {
        return Message::new();
    }

    let is_offline =
        |one: &&NodeSituation| one.condition == NodeCondition::NotSeen && one.is_missing_from_quorum().is_none();
    let format_node = |NodeSituation { node, unreachable_guests, .. }: &NodeSituation| {
        if unreachable_guests.is_empty() {
            return message!("{node} is offline, and Proxmox lists no guest on it.\n");
        }
        message!(
            "{node} is OFFLINE, so {} may be down.\n  If it has failed: [pitlane recovery {node}]\n",
            format_guest_ids(unreachable_guests)
        )
    };
    status.nodes.iter().filter(is_offline).map(format_node).collect()
}

pub(crate) fn format_failures_and_needs(status: &ServiceStatus) -> Message {
    let mut out = Message::new();
    // Without quorum the assessment says all that is known about the nodes.
    for situation in status.nodes.iter().filter(|situation| situation.is_missing_from_quorum().is_none()) {
        let node = &situation.node;
        out.extend(situation.failure.iter().map(|failure| format_failure(node, failure)));
        if let Some(cause) = situation.out_cause {
            out.push(message!("{}, so it counts as out.\n  To do: {}\n", cause.describe(node), cause.remedy(node)));
        }
        out.push(format_needs(situation, false));
        if situation.actor == NextActor::Technician {
            out.push(message!("When the work on {node} is done: [pitlane done {node}]\n"));
        }
    }
    // An outage outlasts the failure while guests still have to return to the node.
    let has_failed = |node: &NodeName| status.nodes.iter().any(|one| &one.node == node && one.failure.is_some());
    let others = status.outages.iter().filter(|(node, _)| !has_failed(node));
    out.extend(others.map(|(node, line)| message!("{line}. The plan: [pitlane recovery {node}]\n")));
    out
}

/// The lines of `pitlane show` about the node's failure, what operators must do, the date, and the customers.
pub(crate) fn format_case_situation(view: &CaseView) -> Message {
    let Some(situation) = &view.situation else { return Message::new() };
    let mut out = Message::new();
    out.extend(situation.failure.iter().map(|failure| format_failure(&situation.node, failure)));
    match view.concern.as_ref().filter(|concern| concern.step.ends_case()) {
        Some(concern) => {
            out.push(message!("{} needs an operator. {}", situation.node, format_headline_and_detail(concern)))
        }
        None => out.push(format_needs(situation, true)),
    }
    for objection in &view.objections {
        let words = if objection.text.is_empty() { Message::new() } else { message!(": \"{}\"", objection.text) };
        out.push(message!("  {}\n", join_into_one_line(&format!("{}{words}", objection.headline()))));
    }
    out + format_date_and_letters(view)
}

/// The node's open case. It only adds to a plan, so nothing is returned if it cannot be read.
pub(crate) async fn fetch_open_case(client: &ServiceClient, node: &NodeName) -> Option<CaseView> {
    let status = client.get_json::<ServiceStatus>("/api/v1/status").await.ok()?;
    let case = status.cases.iter().find(|case| &case.node == node)?;
    client.get_json(&format!("/api/v1/cases/{}?limit=1", case.id)).await.ok()
}

/// The case's date, and how many customers are notified when its plan is approved.
pub(crate) fn format_date_and_letters(view: &CaseView) -> Message {
    let mut out = Message::new();
    if let Some(date) = view.case.schedule.pending_date() {
        let begins = date.begins;
        let ends = date.ends;
        out.push(message!("Date: {begins} to {ends}.\n"));
    } else if view.case.schedule.emergency && !view.case.schedule.has_begun() {
        out.push(if view.site.customers {
            "Emergency: the work waits for no date and no customer.\n"
        } else {
            "The work waits for no date.\n"
        });
    }
    out.extend(view.letters_on_approval.map(|count| message!("{}\n", describe_letters_on_approval(count))));
    out
}

pub(crate) fn describe_letters_on_approval(count: usize) -> String {
    match count {
        0 => "The approval sends no customer email.".to_owned(),
        _ => format!("The approval sends an email to {}.", format_count(count, "customer")),
    }
}

/// Whether the case's node is offline with guests that are down. Its recovery then says what to do with the machine.
pub(crate) fn is_offline_with_guests_down(view: &CaseView) -> bool {
    let failure = view.situation.as_ref().and_then(|situation| situation.failure.as_ref());
    failure.is_some_and(|failure| failure.cause == FailureCause::Offline && !failure.only_repair_remains())
}

/// Whether the case's node is offline, and a person, its BMC or HA's watchdog has confirmed that its guests do not run.
pub(crate) fn is_confirmed_off(view: &CaseView) -> bool {
    let failure = view.situation.as_ref().and_then(|situation| situation.failure.as_ref());
    failure.is_some_and(|failure| failure.cause == FailureCause::Offline && failure.proved_off)
}

pub(crate) fn format_failure(node: &NodeName, failure: &NodeFailure) -> Message {
    let plan = if failure.has_plan { message!(" The plan: [pitlane recovery {node}]") } else { Message::new() };
    let command = match failure.next_step {
        RecoveryStep::ProveOff => message!(": [pitlane recovery off {node} --serial SERIAL]"),
        RecoveryStep::Begin if failure.automatic.is_none() => message!(": [pitlane recovery begin {node}]"),
        RecoveryStep::Repair if failure.is_closed_with_guests_down() => message!(": [pitlane recovery begin {node}]"),
        RecoveryStep::Begin | RecoveryStep::RestoreGuests | RecoveryStep::Repair => message!("."),
    };
    let headline = failure.headline(node);
    let since = failure.since;
    message!("{headline}, since {since}.{plan}\n  {}{command}\n", failure.describe_next_step())
}

/// `is_case_shown` is true in the output of `pitlane show`, which must not refer to itself.
fn format_needs(situation: &NodeSituation, is_case_shown: bool) -> Message {
    let command = |need: OperatorNeed, case: CaseId| match need {
        OperatorNeed::Customers { .. } => message!("; see [pitlane customers calls {case}]"),
        OperatorNeed::Approval => message!("; see [pitlane check {}]", situation.node),
        OperatorNeed::Answer => message!("; see [pitlane conversation {case}]"),
        OperatorNeed::Quorum { .. } | OperatorNeed::Paged if is_case_shown => message!("; see [pitlane status]"),
        _ if is_case_shown => Message::new(),
        _ => message!("; see [pitlane show {case}]"),
    };
    let line = |need: &OperatorNeed| {
        if *need == OperatorNeed::Recovery && situation.failure.as_ref().is_some_and(|one| one.caused_by_failback) {
            return message!("{} needs an operator: its stopped guests have to be started\n", situation.node);
        }
        let command = situation.case.map(|case| command(*need, case)).unwrap_or_default();
        message!("{} needs an operator: {need}{command}\n", situation.node)
    };
    situation.needs.iter().map(line).collect()
}
