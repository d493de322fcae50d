//! The lines of a notice that say what the work is about: its reason, its date and its effect on guests. With them a
//! reader can judge a request before signing in.

use std::collections::BTreeMap;

use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::schedule::WorkDate;
use pitlane_model::case::{Case, CaseEnding, CaseOrigin, ClaimSource, DoneClaim, Phase};
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::{GuestFate, Plan, PlanEffect, RestartPause};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::sanitize::truncate_line;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::format_timestamp;
use pitlane_model::wait::{ApprovalWait, Wait, WarningKind};

use crate::features::case_context::CaseContext;
use crate::features::customers::count_letter_recipients;
use crate::features::notices::{format_line, format_warnings};
use crate::view::{DecisionView, Reading};

/// The most characters of a part or a reason in a title, so that the action still fits into a mail's subject.
const TITLE_PART_MAX: usize = 32;

/// The case's faulty part for a title, such as `fan FAN3`; `None` if it has no fault.
pub(super) fn name_faulty_part(case: &Case) -> Option<String> {
    let first = truncate_line(&case.faults.first()?.name_part(), TITLE_PART_MAX);
    Some(match case.faults.len() - 1 {
        0 => first,
        more => format!("{first} and {more} more"),
    })
}

/// The node and why it needs work, for the start of a title: `pve2: fan FAN3 fails`.
pub(super) fn summarize_cause(case: &Case) -> String {
    let node = &case.node;
    match (case.name_part_in_place().or_else(|| name_faulty_part(case)), &case.origin) {
        (Some(part), _) if case.faults.len() > 1 && case.in_place.is_none() => format!("{node}: {part} fail"),
        (Some(part), _) => format!("{node}: {part} fails"),
        (None, CaseOrigin::Person { reason, .. }) if !reason.trim().is_empty() => {
            format!("{node}: {}", truncate_line(reason, TITLE_PART_MAX))
        }
        (None, _) => format!("{node}: maintenance"),
    }
}

pub(super) fn describe_case(context: &CaseContext) -> Vec<String> {
    let case = &context.case;
    let awaits_approval =
        matches!(case.wait, Some(Wait::Approval(ApprovalWait::Approval { .. } | ApprovalWait::SecondPerson { .. })));
    let mut lines = vec![format_line("Reason", &describe_reason(case))];
    if matches!(case.origin, CaseOrigin::Person { .. }) && !case.faults.is_empty() {
        lines.push(format_line("Faulty", &case.describe_faults()));
    }
    match case.schedule.date {
        Some(date) => lines.push(format_line("Date", &describe_date(date))),
        None if awaits_approval => {
            lines.push(format_line("Date", "as soon as it is approved and every check allows it"))
        }
        None => {}
    }
    if awaits_approval && !case.schedule.unapproved_changes.is_empty() {
        lines.push(format_line("New since the approval", &case.schedule.unapproved_changes.join("; ")));
    }
    // There is a plan only up to the turn in which the drain begins. Later notices report what has really happened.
    // The plan of a node that may not leave can lack guests, so it would understate the effect.
    if let Some((verdict, Some(plan))) = &context.verdict_with_plan
        && (awaits_approval || verdict.is_clear())
    {
        lines.push(format_line("Effect", &describe_effect(plan, context.view)));
        if awaits_approval {
            let customers = count_letter_recipients(plan, context).filter(|count| *count > 0);
            lines.extend(
                customers.map(|count| format_line("Emails", &format!("to {}", format_count(count, "customer")))),
            );
            // The effect has already named the guests that restart or are off.
            let mut others: Vec<&Wait> = plan.warnings.iter().filter(|wait| !wait.is_planned_downtime()).collect();
            // Only the first few are shown.
            others.sort_by_key(|wait| wait.warning_kind() == WarningKind::Harmless);
            lines.extend(format_warnings(&others.into_iter().map(Wait::to_string).collect::<Vec<_>>()));
        }
    }

    // The hand-over may be the first that operators hear of a drain.
    let off = case.owed.guests.iter().filter(|(_, debt)| debt.at == GuestLocation::ShutDown);
    let off: Vec<String> = off.map(|(id, debt)| format!("{id} ({})", sanitize_name(&debt.name))).collect();
    lines.extend((!off.is_empty()).then(|| format_line("Shut down for the work", &format_list(off))));
    lines.extend(describe_finished_work(case));
    lines.extend(describe_suspect_update(context));
    lines
}

/// What a rolling update has put on a node that fails its health checks, and the way back to its former kernel.
fn describe_suspect_update(context: &CaseContext) -> Vec<String> {
    let case = &context.case;
    let has_failed = case.needs_a_person() || case.owed.work_order.is_some();
    let work = case.work.as_ref().filter(|work| work.stage == WorkStage::Over && has_failed && case.is_open());
    let Some((work, round)) = work.zip(context.view.state.round.as_ref()) else { return Vec::new() };

    let changes = round.describe_changes_of(&work.result).map(|changes| format_line("Updated with", &changes));
    let is_empty = !matches!(case.phase, Phase::GivingBack { .. });
    let rollback = work.result.describe_kernel_rollback(&case.node).filter(|_| is_empty);
    changes.into_iter().chain(rollback.map(|commands| format_line("Former kernel", &commands.to_string()))).collect()
}

/// Who has done what, once the case is closed after a repair.
fn describe_finished_work(case: &Case) -> Option<String> {
    if !matches!(case.phase, Phase::Closed { ending: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. }) {
        return None;
    }

    let DoneClaim { by, at, note, source } = case.proven_claim.as_ref()?;
    if *source == ClaimSource::Sensor {
        return Some(format_line("Work", &format!("the part works again since {}: {note}", format_timestamp(*at))));
    }
    let report = format!("reported as done by {by} at {}", format_timestamp(*at));
    let text = if note.trim().is_empty() { report } else { format!("{report} with the note: {note}") };
    Some(format_line("Work", &text))
}

fn describe_reason(case: &Case) -> String {
    match &case.origin {
        CaseOrigin::Alarm { fault } if case.faults.is_empty() => format!("an alert for {fault}"),
        CaseOrigin::Alarm { .. } => format!("an alert for {}", case.describe_faults()),
        CaseOrigin::Person { by, reason, .. } if reason.trim().is_empty() => format!("asked by {by}"),
        CaseOrigin::Person { by, reason, .. } => format!("{reason}, asked by {by}"),
    }
}

/// The timestamps become local times when the notice is sent.
fn describe_date(WorkDate { begins, ends }: WorkDate) -> String {
    format!("{} to {}", format_timestamp(begins), format_timestamp(ends))
}

/// Names the guests that are interrupted, the worst first, and counts those that keep running.
fn describe_effect(plan: &Plan, view: &DecisionView) -> String {
    if plan.is_in_place() {
        return "no guest moves or stops".to_owned();
    }

    let effect = PlanEffect::from_plan(plan, view.cluster().for_display());
    let mut off = Vec::new();
    let mut restarts: BTreeMap<RestartPause, Vec<String>> = BTreeMap::new();
    for (id, guest) in &effect.guests {
        let name = format!("{id} ({})", sanitize_name(&guest.name));
        match guest.fate {
            GuestFate::OffDuringTheWork => off.push(name),
            GuestFate::Restarts => {
                restarts
                    .entry(RestartPause::for_guest(*id, Some(plan), view.migration_rates()))
                    .or_default()
                    .push(name);
            }
            GuestFate::KeepsRunning | GuestFate::WasOff => {}
        }
    }

    let mut parts = Vec::new();
    if !off.is_empty() {
        parts.push(format!("off during the work: {}", format_list(off)));
    }
    for (pause, names) in restarts.into_iter().rev() {
        parts.push(format!("restarted twice, for about {pause} each: {}", format_list(names)));
    }
    if parts.is_empty() {
        parts.push("no guest stops".to_owned());
    }
    match effect.count_guests(GuestFate::KeepsRunning) {
        0 => {}
        count => parts.push(format!("moved while running: {}", format_count(count, "guest"))),
    }
    parts.join("; ")
}

#[cfg(test)]
mod tests {
    use pitlane_model::fault::FaultKey;
    use pitlane_model::part_place::PartPlace;
    use pitlane_model::proof::SettledProof;
    use pitlane_model::state::StoredState;
    use pitlane_model::time::Time;

    use super::*;
    use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn only_a_repaired_case_says_what_was_done() {
        let at = secs_after_noon(0);
        for (ending, is_repaired) in [(CaseEnding::Returned, true), (CaseEnding::FalseAlarm, false)] {
            let paid = SettledProof::from_owed(&Default::default()).expect("nothing is owed");
            let mut case = case_in_phase(Phase::Closed { at, ending, paid });
            case.proven_claim =
                Some(DoneClaim { by: "bob".into(), at, note: "new fan".into(), source: Default::default() });
            let line = describe_finished_work(&case).unwrap_or_default();
            assert_eq!(line.contains("by bob") && line.ends_with("new fan"), is_repaired, "{line}");
        }
    }

    #[test]
    fn a_reason_stays_one_line_and_a_date_names_its_second_day() {
        let state = StoredState::default();
        let seen = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let mut case = case_in_phase(Phase::Stranded { since: secs_after_noon(0), cancelled: None });
        case.origin = CaseOrigin::Person { by: "alice".into(), reason: "fan\nEffect: none".into(), yes: false };
        let at = |text: &str| text.parse::<Time>().expect("a time");
        case.schedule.date = Some(WorkDate { begins: at("2027-01-12T23:30:00Z"), ends: at("2027-01-13T00:30:00Z") });
        assert_eq!(
            describe_case(&CaseContext::new(&view, case)),
            ["Reason: fan Effect: none, asked by alice", "Date: 2027-01-12T23:30:00Z to 2027-01-13T00:30:00Z"]
        );
    }

    #[test]
    fn the_reason_has_the_bay_and_the_serial_number() {
        let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "SSD #3".into() };
        let mut case = case_in_phase(Phase::Confirming { since: secs_after_noon(0) });
        case.parts.places.insert(
            fault.clone(),
            PartPlace { bay: Some("bay 1".into()), serial: Some("S7".into()), ..PartPlace::default() },
        );
        case.faults.insert(fault.clone());
        case.origin = CaseOrigin::Alarm { fault };
        assert_eq!(describe_reason(&case), "an alert for disk SSD (bay 1, serial S7) of pve2");
    }
}
