//! Derives the state of a job sheet from the journal: the steps done, and whether the technician is at the right machine.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::api::views::{CaseView, JournalLine};
use pitlane_model::case::checklist::{FAILED_SERVER_POWER_OFF_STEP, POWER_OFF_STEP};
use pitlane_model::case::{Case, fill_work_order_title};
use pitlane_model::conversation::{ConversationEntry, ProblemKind, WorkDecision};
use pitlane_model::fault::recurring::RecurringFault;
use pitlane_model::job_note::JobNote;
use pitlane_model::journal::{CaseEvent, DiskEvent, JournalEvent, PersonEvent, RepairEvent};

use crate::WebState;

/// A tick is stored as the text of its step. These are the parts of built-in steps that version 0.1 worded differently,
/// each with its current wording.
const REWORDED_STEP_PARTS: [(&str, &str); 6] = [
    (POWER_OFF_STEP, FAILED_SERVER_POWER_OFF_STEP),
    ("switch the machine off, its guests", "power the server off, its guests"),
    ("aboard", "still running"),
    ("whoever looks after Ceph makes it", "the Ceph administrator creates it"),
    ("that it fails, serving it in", "that it fails, the repair in"),
    (
        "The OSD comes back with the same number or a new one; the Ceph administrator creates it",
        "Keep the old disk until the ticket is closed; the operator sets the new one up",
    ),
];

/// The title of the work order; `None` if the policy sets none or was removed.
pub(crate) fn work_order_title(web_state: &WebState, case_view: &CaseView) -> Option<String> {
    let policy = web_state.rules.find_policy(&case_view.case.policy)?;
    let title = fill_work_order_title(
        &policy.work_order.title,
        &case_view.case,
        &policy.class,
        &recurring_faults(&case_view.story),
    );
    (!title.is_empty()).then_some(title)
}

/// The steps of the work, as the job sheet words them; none if the policy was removed.
pub(crate) fn checklist_steps(web_state: &WebState, case_view: &CaseView) -> Vec<String> {
    let case = &case_view.case;
    let Some(policy) = web_state.rules.find_policy(&case.policy) else { return Vec::new() };
    let mut steps =
        case.checklist(policy, web_state.jobs.machines.get(&case.node), &recurring_faults(&case_view.story));

    // A ticket may link no sheet, and has a sentence of its own on when the work is safe.
    for step in &mut steps {
        if step == POWER_OFF_STEP || step == FAILED_SERVER_POWER_OFF_STEP {
            step.push_str(" while the job sheet is green");
        }
    }
    steps
}

/// The parts that failed again after an earlier repair, according to the journal.
fn recurring_faults(journal: &[JournalLine]) -> Vec<RecurringFault> {
    let again = journal.iter().filter_map(|line| match line.note.what.clone() {
        JournalEvent::Case(CaseEvent::FaultRecurred { fault, times, within, cases, enough: needs_replacement }) => {
            Some((fault.clone(), RecurringFault { fault, times, within, cases, needs_replacement }))
        }
        _ => None,
    });
    again.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// The checklist steps that the technician has ticked. A new handover, or a failed health check after the repair,
/// clears them.
pub(crate) fn completed_steps(journal: &[JournalLine]) -> BTreeSet<String> {
    let mut done = BTreeSet::new();
    for line in journal {
        match &line.note.what {
            JournalEvent::Repair(RepairEvent::HandedOver { .. } | RepairEvent::ProofBroken { .. })
            | JournalEvent::Disk(DiskEvent::HandedOverInPlace { .. } | DiskEvent::PartHandedOver { .. }) => {
                done.clear();
            }
            JournalEvent::Person(PersonEvent::Conversation {
                entry: ConversationEntry::StepTicked { step }, ..
            }) => {
                done.extend(stored_and_current_wording(step));
            }
            note @ JournalEvent::Person(PersonEvent::Remark { .. }) => {
                if let Some(JobNote::StepDone { step }) = JobNote::from_event(note) {
                    done.extend(stored_and_current_wording(step));
                }
            }
            _ => {}
        }
    }
    done
}

/// Both count as ticked, because an operator's own copy of a policy keeps its wording.
fn stored_and_current_wording(step: &str) -> [String; 2] {
    let current = REWORDED_STEP_PARTS.iter().fold(step.to_owned(), |text, (old, new)| text.replace(old, new));
    [step.to_owned(), current]
}

/// The index of the step that switches the machine on, while the work is held and that step must not be taken.
pub(crate) fn locked_step(case: &Case, steps: &[String]) -> Option<usize> {
    let in_place = case.keeps_server_running();
    steps.len().checked_sub(1).filter(|_| !in_place && case.conversation.hold().is_some())
}

/// Whether the technician still has to type the end of the machine's serial number.
pub(crate) fn needs_serial_check(web_state: &WebState, case_view: &CaseView) -> bool {
    let machine = web_state.jobs.machines.get(&case_view.case.node);
    machine.is_some_and(|machine| machine.split_serial_into_shown_and_hidden().is_some())
        && is_technician_at_right_machine(&case_view.story) != Some(true)
}

/// Whether the technician is at the right machine; `None` if that has not been checked since the handover, or since an
/// operator resolved the report of a wrong machine.
pub(crate) fn is_technician_at_right_machine(journal: &[JournalLine]) -> Option<bool> {
    journal.iter().fold(None, |before, line| match &line.note.what {
        JournalEvent::Repair(RepairEvent::HandedOver { .. })
        | JournalEvent::Disk(DiskEvent::HandedOverInPlace { .. } | DiskEvent::PartHandedOver { .. }) => None,
        JournalEvent::Person(PersonEvent::Conversation { entry, .. }) => match entry {
            ConversationEntry::SerialChecked { right, .. } => Some(*right),
            ConversationEntry::Message { report: Some(ProblemKind::WrongMachine), .. } => Some(false),
            ConversationEntry::Answer { then: Some(WorkDecision::GoOn), .. } => before.filter(|right| *right),
            _ => before,
        },
        other => match JobNote::from_event(other) {
            Some(JobNote::RightMachine) => Some(true),
            Some(JobNote::WrongMachine { .. }) => Some(false),
            _ => before,
        },
    })
}

#[cfg(test)]
mod tests {
    use pitlane_model::journal::JournalEntry;
    use pitlane_model::rules::is_serial_number_step;
    use pitlane_model::text::words;
    use pitlane_model::time::Time;

    use super::*;

    #[test]
    fn a_tick_stored_by_the_first_release_counts_for_the_reworded_step() {
        let policy = include_str!("../../../policies/disk.yaml");
        let current = policy.lines().filter_map(|line| line.strip_prefix("    - "));
        let current: Vec<String> = current.map(|step| words::to_sentence(step, 600)).collect();
        let stored = "The OSD comes back with the same number or a new one; whoever looks after Ceph makes it";
        let entry = ConversationEntry::StepTicked { step: stored.to_owned() };
        let what = JournalEvent::Person(PersonEvent::Conversation { by: "bob".into(), entry });
        let done = completed_steps(&[(1, JournalEntry { at: Time::UNIX_EPOCH, case: None, what }).into()]);
        assert_eq!(current.iter().filter(|step| done.contains(*step)).count(), 1, "{current:?} {done:?}");
        assert!(done.contains(stored));
    }

    #[test]
    fn a_tick_for_switching_off_still_counts_after_the_server_has_failed() {
        assert_eq!(stored_and_current_wording(POWER_OFF_STEP)[1], FAILED_SERVER_POWER_OFF_STEP);
    }

    /// pitlane recognises the serial number step only by its text. That text must not change, because operators keep
    /// their own copies of the shipped policies.
    #[test]
    fn the_shipped_policies_keep_the_text_of_the_serial_number_step() {
        let policies = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../policies");
        for name in ["ecc", "ecc-correctable", "fan", "manual", "nic", "psu", "storage-controller", "temperature"] {
            let text = std::fs::read_to_string(policies.join(format!("{name}.yaml"))).expect("a shipped policy");
            assert!(
                text.lines().filter_map(|line| line.trim().strip_prefix("- ")).any(is_serial_number_step),
                "{name}"
            );
        }
    }
}
