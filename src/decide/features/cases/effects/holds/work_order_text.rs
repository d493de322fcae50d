//! The text of a work order: where, what is wrong, by when, how to learn that it is safe, and how to report back. Its
//! reader may have no account in pitlane.
//!
//! Text from outside stays on one line behind a label, so that it can neither imitate an instruction nor begin markup.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, CaseOrigin, Phase, Worker, fill_work_order_title};
use pitlane_model::fault::recurring::{RecurringFault, ordinal_word};
use pitlane_model::machines::MachineDetails;
use pitlane_model::rules::Policy;
use pitlane_model::step::WorkOrder;
use pitlane_model::text::sanitize::{join_into_one_line, truncate_line};
use pitlane_model::text::words::format_osd_ids;
use pitlane_model::time::format_in_days;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::rules::case_history::recurring_faults;
use crate::rules::time_box::describe_work_deadline;
use crate::view::Reading;

/// Ticket systems accept about 250 characters as a title, and the correlation id is added to it.
const TITLE_CHARS_MAX: usize = 150;

/// The most summaries, and the most runbook links, in one work order. A case may have thousands of alerts.
const ANNOTATIONS_MAX: usize = 5;

pub(super) fn compose_work_order(context: &CaseContext) -> Result<WorkOrder, Wait> {
    let case = &context.case;
    let view = context.view;
    let policy = view.case_policy(case)?;
    let recurring = recurring_faults(case, view);
    let machine = view.rules.recovery.machines.get(&case.node);

    let mut lines = describe_machine(case, machine, view.rules.work_orders.has_sheet_link);
    lines.extend(describe_reason(case));
    lines.extend(describe_alerts(context));
    lines.push(format!("Deadline: {}", describe_work_deadline(case, view)));
    lines.extend(view.rules.work_orders.phone.iter().map(|phone| format!("Operator's telephone: {phone}")));
    lines.push(String::new());
    lines.extend(describe_precautions(context)?);
    lines.push(format!("When the work is done, {}.", describe_reporting(context)));

    Ok(WorkOrder {
        node: case.node.clone(),
        title: truncate_line(&compose_title(context, policy, &recurring), TITLE_CHARS_MAX),
        body: lines.iter().map(|line| join_into_one_line(line)).collect::<Vec<_>>().join("\n"),
        checklist: case.checklist(policy, machine, &recurring),
    })
}

fn compose_title(context: &CaseContext, policy: &Policy, recurring: &[RecurringFault]) -> String {
    let case = &context.case;
    let title = fill_work_order_title(&policy.work_order.title, case, &policy.class, recurring);

    // A list of tickets shows only titles, so the advice to replace a part that keeps failing stands there.
    if let Some(part) = recurring.iter().find(|part| part.needs_replacement) {
        return format!("{title} (replace, {} time in {})", ordinal_word(part.times), format_in_days(part.within));
    }

    let is_outage = !case.schedule.has_begun() && context.guests_down_in_ongoing_outage.is_some();
    match &case.origin {
        CaseOrigin::Person { reason, .. } if is_outage && !reason.trim().is_empty() => reason.clone(),
        _ => title,
    }
}

/// Leaves out what the technician must read from the machine as a proof: the end of a configured serial number, and the
/// number of a failed server.
fn describe_machine(case: &Case, machine: Option<&MachineDetails>, has_sheet_link: bool) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some((shown, _)) = machine.and_then(MachineDetails::split_serial_into_shown_and_hidden) {
        let rest = if has_sheet_link { "the job sheet asks for" } else { "without" };
        lines.push(format!("Serial number: {shown}.... ({rest} its last 4 characters)"));
    } else if !case.has_server_failed()
        && let Some(serial) = case.serial_to_compare(machine)
    {
        lines.push(format!("Serial number, as its BMC reports it: {serial}"));
    }

    lines.push(format!("Server: {}", case.node));
    if let Some(machine) = machine.filter(|machine| !machine.place.is_empty()) {
        lines.push(format!("Place: {}", machine.place));
    }
    lines.extend(case.parts.machine_model().map(|model| format!("Model: {model}")));
    lines
}

fn describe_reason(case: &Case) -> Vec<String> {
    let mut lines = Vec::new();
    if let CaseOrigin::Person { by, reason, .. } = &case.origin {
        let failure = match case.worker() {
            Worker::Helper(work) => work.result.failure.as_ref(),
            Worker::Technician => None,
        };
        lines.push(match failure {
            Some(why) => format!("Reason: after {reason}: {why}"),
            None if reason.trim().is_empty() => format!("Reason: asked for by {by}"),
            None => format!("Reason: asked for by {by}: {reason}"),
        });
    }

    if !case.faults.is_empty() {
        lines.push(format!("Faulty: {}", case.describe_faults()));
    }
    lines
}

/// The summaries and runbook links of the case's alerts. Those that have ended count only if none of their fault fires.
fn describe_alerts(context: &CaseContext) -> Vec<String> {
    let mut summaries: BTreeSet<&str> = BTreeSet::new();
    let mut runbooks: BTreeSet<&str> = BTreeSet::new();
    for key in context.case.faults_and_aliases() {
        let Some(fault) = context.view.find_fault(key).for_display().flatten() else { continue };
        let last_end = fault.last_alert_ended_at();
        for episode in fault.episodes.iter().filter(|episode| episode.ends_at == last_end) {
            summaries.extend(episode.annotations.summary());
            runbooks.extend(episode.annotations.runbook_url());
        }
    }

    let summaries = summaries.into_iter().take(ANNOTATIONS_MAX).map(|summary| format!("Alert: {summary}"));
    let runbooks = runbooks.into_iter().take(ANNOTATIONS_MAX).map(|url| format!("Runbook: {url}"));
    summaries.chain(runbooks).collect()
}

/// The text never calls the work "safe". That answer is valid only at the moment when the technician asks for it.
fn describe_precautions(context: &CaseContext) -> Result<Vec<String>, Wait> {
    let case = &context.case;
    let node = &case.node;
    let check = describe_safety_check(context);

    let state = match &case.phase {
        _ if let Some(repair) =
            case.in_place.as_ref().filter(|_| case.keeps_server_running() && !case.has_server_failed()) =>
        {
            let osds =
                if repair.osds.is_empty() { String::new() } else { format!(", with {}", format_osd_ids(&repair.osds)) };
            return Ok(vec![
                format!("{node} still runs its guests: do NOT switch it off."),
                format!("To be replaced: {}{osds}.", repair.describe_parts()),
                format!("Before you take a {} out, {check}.", repair.kind),
            ]);
        }
        Phase::Stranded { .. } if context.view.cluster()?.is_online(node) => {
            format!("{node} has lost a storage, and other guests may run on it.")
        }
        Phase::Stranded { .. } => format!("{node} failed with guests on it; they are being recovered."),
        _ => format!("The guests have left {node}."),
    };
    Ok(vec![state, format!("Before you switch it off, {check}.")])
}

/// How the technician learns whether the work is safe at this moment, as the end of a sentence.
pub(super) fn describe_safety_check(context: &CaseContext) -> String {
    let site = &context.view.rules.work_orders;
    if site.has_sheet_link {
        "open the job sheet, and go on only while it is green".to_owned()
    } else if site.phone.is_some() {
        "call the operator, and ask whether it is safe".to_owned()
    } else {
        format!("ask the operator whether it is safe (the operator runs pitlane show {})", context.case.id)
    }
}

fn describe_reporting(context: &CaseContext) -> String {
    if context.view.rules.work_orders.has_sheet_link {
        return "press \"The work is done\" on the job sheet".to_owned();
    }
    format!("tell the operator (the operator runs pitlane done {})", context.case.id)
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::annotations::AlertAnnotations;
    use pitlane_model::case::Handover;
    use pitlane_model::fault::{Fault, FaultKey};
    use pitlane_model::rules::Rules;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{case_with_work_order, observed_cluster, part_alert, secs_after_noon, test_rules};
    use crate::view::{DecisionView, DerivedFaults};

    fn compose_text(mut case: Case, rules: &Rules) -> String {
        let key = FaultKey { node: "pve2".into(), class: "psu".into(), component: "PS1".into() };
        case.faults.insert(key.clone());
        let mut alert = part_alert("", "psu", "PS1", 0);
        alert.annotations = AlertAnnotations::new("PS1 has no input", "https://wiki.example/psu");
        let faults = vec![Fault { key, policy: "psu".into(), episodes: vec![alert], place: Default::default() }];

        let state = StoredState::default();
        let seen = observed_cluster();
        let mut view = DecisionView::new(&state, &seen, rules);
        view.derived = DerivedFaults { faults, ..DerivedFaults::default() }.into();
        let context = CaseContext::new(&view, case);
        compose_work_order(&context).expect("a work order").to_text(None)
    }

    #[test]
    fn a_technician_needs_nothing_but_the_ticket_and_its_link() {
        let mut rules = test_rules();
        let machine = MachineDetails { place: "rack 14".into(), serial: Some("5N81-4D0W".into()) };
        rules.recovery.machines.0.insert("pve2".into(), machine);
        rules.work_orders.phone = Some("+44 1632 960123".into());
        rules.work_orders.has_sheet_link = true;
        let text = compose_text(case_with_work_order(Handover::Halfway), &rules);

        assert!(text.starts_with("Serial number: 5N81") && !text.contains("ceph osd"), "{text}");
        let mut rest = text.as_str();
        for part in [
            "Place: rack 14",
            "Faulty: psu PS1",
            "Alert: PS1 has no input",
            "Runbook: https://wiki.example/psu",
            "Deadline: 20",
            "+44 1632 960123",
            "only while it is green",
            "When the work is done",
            "If the work needs it",
            "switch the machine on",
        ] {
            rest = rest.split_once(part).unwrap_or_else(|| panic!("{part} is missing or out of order: {text}")).1;
        }
        assert!(!text.contains("pitlane show") && !text.contains("4D0W"), "{text}");
    }

    #[test]
    fn a_ticket_without_a_link_speaks_of_no_job_sheet() {
        for (phone, handover) in
            [(None, Handover::Halfway), (Some("+44 1632 960123".to_owned()), Handover::Died { at: secs_after_noon(0) })]
        {
            let mut rules = test_rules();
            let machine = MachineDetails { place: "rack 14".into(), serial: Some("5N81-4D0W".into()) };
            rules.recovery.machines.0.insert("pve2".into(), machine);
            rules.work_orders.phone = phone;

            let text = compose_text(case_with_work_order(handover), &rules);

            assert!(text.contains("whether it is safe") && !text.contains("job sheet"), "{text}");
        }
    }

    #[test]
    fn a_pasted_reason_stays_on_its_line() {
        let mut case = case_with_work_order(Handover::Halfway);
        case.origin = CaseOrigin::Person { by: "alice".into(), reason: "see:\n```\n# stalls".into(), yes: true };
        let text = compose_text(case, &test_rules());
        assert!(text.contains("\nReason: asked for by alice: see: ``` # stalls\n"), "{text}");
    }

    #[test]
    fn nobody_is_asked_to_compare_an_unknown_serial_number() {
        let mut rules = test_rules();
        rules.policies[0].work_order.checklist = vec!["compare the serial number on the sheet".into(), "look".into()];
        let text = compose_text(case_with_work_order(Handover::Halfway), &rules);
        assert!(text.contains("- Look") && !text.contains("serial number"), "{text}");
    }

    #[test]
    fn a_failed_server_must_be_switched_off_whatever_the_work_needs() {
        let text = compose_text(case_with_work_order(Handover::Died { at: secs_after_noon(0) }), &test_rules());
        assert!(text.contains("Make sure that it is off"), "{text}");
    }
}
