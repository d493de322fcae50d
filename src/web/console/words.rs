//! Text helpers for the console: what a case is about, what it waits for, and what it still has to undo.

use std::collections::BTreeMap;

use maud::{Html, html};
use pitlane_model::api::views::{JournalLine, OwedView};
use pitlane_model::case::parts::CaseHardware;
use pitlane_model::case::{Case, CaseOrigin, Worker};
use pitlane_model::fault::FaultKey;
use pitlane_model::fault::noun_of_class;
use pitlane_model::ids::GuestId;
use pitlane_model::journal::{CaseEvent, JournalEvent, PersonEvent, RepairEvent};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::owed::GuestLocation;
use pitlane_model::text::sanitize::join_into_one_line;
pub(crate) use pitlane_model::text::sanitize::truncate_line;
pub(crate) use pitlane_model::text::words::{capitalize_plain_word, to_sentence};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::Time;
use pitlane_model::wait::{CustomerWait, Wait};

use super::commands::render_command_block;
use super::{formatting, messages};

/// The most characters of an operator's reason in a list.
const REASON_MAX: usize = 160;
/// The classes of the shipped policies that are nouns with a plural in `s`.
const COUNTABLE_CLASSES: [&str; 4] = ["disk", "fan", "nic", "storage-controller"];

/// The faulty parts, such as `fans FAN3 and FAN4`, or the reason that an operator gave.
pub(crate) fn describe_case_reason(case: &Case) -> String {
    match &case.origin {
        _ if let Worker::Helper(work) = case.worker() => format!("rolling update {}", work.round),
        CaseOrigin::Person { reason, .. } if !reason.trim().is_empty() => truncate_line(reason, REASON_MAX),
        _ if case.faults.is_empty() => "maintenance".to_owned(),
        _ => describe_faulty_parts(case.faults.iter(), &case.parts),
    }
}

/// Names each class of fault once, with all its parts.
fn describe_faulty_parts<'a>(faults: impl Iterator<Item = &'a FaultKey>, hardware: &CaseHardware) -> String {
    let mut parts_by_class: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for fault in faults {
        let part = hardware.describe_faulty_part(fault);
        parts_by_class.entry(fault.class.as_str()).or_default().extend(part);
    }
    let describe = |(class, parts): (&str, Vec<String>)| match parts.len() {
        0 => noun_of_class(class).to_owned(),
        2.. if class == "psu" => format!("power supplies {}", format_list(parts)),
        2.. if COUNTABLE_CLASSES.contains(&class) => format!("{}s {}", noun_of_class(class), format_list(parts)),
        _ => format!("{} {}", noun_of_class(class), format_list(parts)),
    };
    join_into_one_line(&parts_by_class.into_iter().map(describe).collect::<Vec<_>>().join("; "))
}

/// The case's node and reason, such as `pve2: fan FAN3`. A stored reason that begins with the node's name stands alone.
pub(crate) fn case_heading(case: &Case) -> String {
    let reason = describe_case_reason(case);
    if reason.starts_with(&format!("{} ", case.node)) { reason } else { format!("{}: {reason}", case.node) }
}

/// Renders what a person wrote, with its line breaks.
pub(crate) fn render_lines(text: &str) -> Html {
    html! { @for (position, line) in text.trim().lines().enumerate() { @if position > 0 { br; } (join_into_one_line(line)) } }
}

/// A guest's name, or its ID if the name is unknown.
pub(crate) fn guest_display_name(id: GuestId, cluster: Option<&ClusterSnapshot>) -> String {
    let known = cluster.and_then(|cluster| cluster.guests.get(&id));
    known.map_or_else(|| format!("guest {id}"), |guest| join_into_one_line(&guest.name))
}

/// Formats a journal entry. Text that a person wrote is left unchanged.
pub(crate) fn format_journal_entry(line: &JournalLine, now: Time) -> String {
    let persons = matches!(
        line.note.what,
        JournalEvent::Person(
            PersonEvent::Remark { .. } | PersonEvent::HelpRequested { .. } | PersonEvent::Conversation { .. }
        ) | JournalEvent::Repair(
            RepairEvent::ClaimedDone { .. }
                | RepairEvent::PartAccepted { .. }
                | RepairEvent::DifferenceAccepted { .. }
                | RepairEvent::AcceptedWithoutSensor { .. }
                | RepairEvent::Cancelled { .. }
                | RepairEvent::CalledOffHalfway { .. }
                | RepairEvent::CalledOffProving { .. }
        ) | JournalEvent::Case(CaseEvent::PersonOpened { .. } | CaseEvent::PersonJoined { .. })
    );
    if persons { line.text.to_string() } else { messages::format_log_entry(now, line.at, &line.text) }
}

/// What an operator can do about a wait; empty if it resolves by itself.
pub(crate) fn describe_remedy(wait: &Wait, case: Option<&Case>) -> String {
    if !wait.has_advice() {
        return String::new();
    }
    let remedy = match wait {
        Wait::Customer(CustomerWait::CustomersObject { .. } | CustomerWait::CustomersSilent { .. }) => {
            "call them: the case lists them under “Emails and answers”".into()
        }
        Wait::Customer(CustomerWait::WorkNotAnnounced { .. } | CustomerWait::DateMissed { .. }) => {
            "choose a date".into()
        }
        _ => case.map_or_else(|| wait.remedy(), |case| wait.remedy_for_case(case.id)),
    };
    messages::format_advice(&remedy)
}

/// Empty unless a guest of the case is reported as not running.
pub(crate) fn describe_remedy_for_guest(case: &Case) -> String {
    case.owed.find_reported_guest().map(|guest| describe_remedy(&guest.wait, Some(case))).unwrap_or_default()
}

/// Lists what pitlane still owes the cluster for these cases.
pub(crate) fn render_debts(cases: &[Case], now: Time) -> Html {
    let lines: Vec<Html> = cases.iter().flat_map(|case| render_case_debts(case, now)).collect();
    html! {
        @if lines.is_empty() { p.dim { "There is nothing to undo." } }
        @else { ul.list { @for line in &lines { li { (line) } } } }
    }
}

fn render_case_debts(case: &Case, now: Time) -> Vec<Html> {
    let owed = &case.owed;
    let since = |at: Time| html! { br; small { "since " (formatting::render_time_and_age(now, at)) } };
    let mut lines = Vec::new();
    if let Some((host, debt)) = &owed.noout {
        lines.push(html! { b { "noout" } " for " (host) (since(debt.since)) });
    }
    if let Some(debt) = &owed.maintenance {
        lines.push(html! { b { "HA maintenance" } " of " (case.node) (since(debt.since)) });
    }
    let shut_down = owed.guests_to_return().filter(|(_, debt)| matches!(debt.at, GuestLocation::ShutDown)).count();
    let on_node = |at: &GuestLocation| matches!(at, GuestLocation::OnNode | GuestLocation::Leaving { .. });
    let away = owed.guests_to_return().filter(|(_, debt)| !on_node(&debt.at)).count() - shut_down;
    let off = shut_down.saturating_sub(owed.running_again.len());
    if away > 0 {
        lines.push(html! { b { (format_count(away, "guest")) } " of " (case.node) " on other nodes" });
    }
    if off > 0 {
        lines.push(html! { b { (format_count(off, "guest")) } " of " (case.node) " shut down" });
    }
    if let Some(order) = &owed.work_order {
        let ticket = order.ticket.as_ref().map(|ticket| join_into_one_line(&ticket.to_string())).unwrap_or_default();
        lines.push(html! { b { "Work order" } " " (ticket) (since(order.since)) });
    }
    if !owed.locate.is_empty() {
        lines.push(html! { b { "Locate LED" } " of " (case.node) " is lit" });
    }
    if let Some(silence) = owed.silence.as_ref().filter(|silence| !silence.left) {
        lines.push(
            html! { b { "A silence" } " for " (case.node) " until " (formatting::render_time(now, silence.until)) },
        );
    }
    lines
}

/// Renders, collapsed, the shell commands that undo the debts by hand.
pub(crate) fn render_manual_undo_commands(cases: &[Case]) -> Html {
    let shell: Vec<String> = cases.iter().filter_map(OwedView::from_case).flat_map(|owed| owed.shell).collect();
    html! {
        @if !shell.is_empty() {
            details.fold { summary { "Undo the changes without pitlane" } (render_command_block("As root on any node:", &shell)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_of_fault_is_named_once_with_all_its_parts() {
        let fault =
            |class: &str, part: &str| FaultKey { node: "pve2".into(), class: class.into(), component: part.into() };
        let faults = [fault("fan", "FAN3"), fault("fan", "FAN4"), fault("psu", "PS1"), fault("temperature", "")];
        assert_eq!(
            describe_faulty_parts(faults.iter(), &CaseHardware::default()),
            "fans FAN3 and FAN4; power supply PS1; temperature"
        );
    }

    #[tokio::test]
    async fn a_guest_that_runs_again_is_not_listed_as_shut_down() {
        let fixture = crate::tests::fakes::web_fixture();
        let mut case = fixture.app.last_turn.borrow().state.cases[0].clone();
        let debt = pitlane_model::owed::GuestDebt {
            name: "build".to_owned(),
            kind: pitlane_model::observed::GuestKind::Qemu,
            home: case.node.clone(),
            power_to_restore: pitlane_model::observed::PowerState::Running,
            ha: false,
            uses_host_cpu: false,
            no_failback: false,
            first_home: None,
            at: GuestLocation::ShutDown,
            missing: None,
        };
        case.owed.guests = [(GuestId(207), debt)].into();
        let held = |case: &Case| render_debts(std::slice::from_ref(case), Time::UNIX_EPOCH).into_string();
        assert!(held(&case).contains("shut down"));
        case.owed.running_again.insert(GuestId(207));
        assert!(!held(&case).contains("guest"), "{}", held(&case));
    }

    #[test]
    fn a_long_text_is_cut_between_letters() {
        assert_eq!(truncate_line("ä\nb", 9), "ä b");
        assert_eq!(truncate_line("ääää", 2), "ää…");
        assert_eq!(to_sentence("already out: pve2", 99), "Already out: pve2");
        assert_eq!(to_sentence("pve2 is out", 99), "pve2 is out");
    }
}
