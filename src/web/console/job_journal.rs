//! Derives the state of a job sheet from the journal: the steps done, whether the technician is at the right machine,
//! and open questions to the operator.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::api::views::{CaseView, JournalLine};
use pitlane_model::case::{Handover, Phase};
use pitlane_model::fault::recurring::{RecurringFault, fill_work_order_text};
use pitlane_model::job_note::JobNote;
use pitlane_model::journal::JournalEvent;

use super::words;
use crate::WebState;

/// The name under which the journal records whoever uses the job sheet.
pub(crate) const TECHNICIAN: &str = "technician at the machine";
/// The first words of a checklist step in the shipped policies. That step is left out if the job sheet itself asks for
/// the serial number.
const SERIAL_STEP: &str = "Compare the serial number on the sheet";

/// The title of the work order; `None` if the policy sets none or was removed.
pub(crate) fn work_order_title(web_state: &WebState, case_view: &CaseView) -> Option<String> {
    let policy = web_state.rules.find_policy(&case_view.case.policy)?;
    let title = fill_work_order_text(
        &policy.work_order.title,
        &case_view.case,
        &policy.class,
        &recurring_faults(&case_view.story),
    );
    (!title.is_empty()).then_some(title)
}

/// Returns the steps of the policy's checklist. Unless the machine keeps running during the work, a step for switching
/// it off comes first, and one for switching it on comes last.
pub(crate) fn checklist_steps(web_state: &WebState, case_view: &CaseView) -> Vec<String> {
    let case = &case_view.case;
    let Some(policy) = web_state.rules.find_policy(&case.policy) else { return Vec::new() };
    let returned = recurring_faults(&case_view.story);
    let replace = returned.iter().filter(|one| one.needs_replacement).map(RecurringFault::replacement_instruction);
    let asked =
        policy.work_order.checklist.iter().map(|text| fill_work_order_text(text, case, &policy.class, &returned));
    let asked = replace.chain(asked).map(|text| words::to_sentence(&text, 600));
    let machine = web_state.jobs.machines.get(&case.node);
    let asks_serial = machine.is_some_and(|machine| machine.split_serial_into_shown_and_hidden().is_some());
    let asked = asked.filter(|step| !(asks_serial && step.starts_with(SERIAL_STEP)));
    let in_place = matches!(case.phase, Phase::HandedOver { handover: Handover::InPlace { .. }, .. });
    let around = |text: &str| (!in_place).then(|| text.to_owned());
    around("If the work needs it, switch the machine off while the job sheet is green")
        .into_iter()
        .chain(asked)
        .chain(around("Put all cables back as they were, and switch the machine on"))
        .collect()
}

/// The parts that failed again after an earlier repair, according to the journal.
fn recurring_faults(journal: &[JournalLine]) -> Vec<RecurringFault> {
    let again = journal.iter().filter_map(|line| match line.note.what.clone() {
        JournalEvent::FaultRecurred { fault, times, within, cases, enough: needs_replacement } => {
            Some((fault.clone(), RecurringFault { fault, times, within, cases, needs_replacement }))
        }
        _ => None,
    });
    again.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// The checklist steps that the technician has ticked. A new handover, or a failed health check after the repair,
/// clears them.
pub(crate) fn completed_steps(journal: &[JournalLine]) -> BTreeSet<&str> {
    let mut done = BTreeSet::new();
    for line in journal {
        match &line.note.what {
            JournalEvent::HandedOver { .. }
            | JournalEvent::HandedOverInPlace { .. }
            | JournalEvent::ProofBroken { .. } => {
                done.clear();
            }
            JournalEvent::Remark { text, .. } => {
                if let JobNote::StepDone { step } = JobNote::from_stored(text) {
                    done.insert(step);
                }
            }
            _ => {}
        }
    }
    done
}

/// Whether the technician is at the right machine; `None` if not reported since the handover.
pub(crate) fn is_technician_at_right_machine(journal: &[JournalLine]) -> Option<bool> {
    journal.iter().rev().find_map(|line| match &line.note.what {
        JournalEvent::HandedOver { .. } | JournalEvent::HandedOverInPlace { .. } => Some(None),
        JournalEvent::Remark { text, .. } if JobNote::from_stored(text) == JobNote::RightMachine => Some(Some(true)),
        JournalEvent::Remark { text, .. } | JournalEvent::HelpRequested { text, .. }
            if matches!(JobNote::from_stored(text), JobNote::WrongMachine { .. }) =>
        {
            Some(Some(false))
        }
        _ => None,
    })?
}

/// The technician's question that still needs an answer. A note by somebody else closes it, and so does the end of the
/// work.
pub(crate) fn unanswered_technician_question(journal: &[JournalLine]) -> Option<&str> {
    let last = journal.iter().rev().find(|line| match &line.note.what {
        JournalEvent::Remark { by, .. } => by.as_str() != TECHNICIAN,
        JournalEvent::HelpRequested { .. }
        | JournalEvent::ClaimedDone { .. }
        | JournalEvent::HandedOver { .. }
        | JournalEvent::HandedOverInPlace { .. } => true,
        _ => false,
    })?;
    match &last.note.what {
        JournalEvent::HelpRequested { by, text } if by.as_str() == TECHNICIAN => Some(text),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// pitlane recognises the serial number step only by its text. That text must not change, because operators keep
    /// their own copies of the shipped policies.
    #[test]
    fn the_shipped_policies_keep_the_text_of_the_serial_number_step() {
        let policies = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../policies");
        for name in ["ecc", "ecc-correctable", "fan", "manual", "nic", "psu", "storage-controller", "temperature"] {
            let text = std::fs::read_to_string(policies.join(format!("{name}.yaml"))).expect("a shipped policy");
            assert!(text.contains(&format!("- {}", SERIAL_STEP.to_lowercase())), "{name}");
        }
    }
}
