//! A fault on a node whose maintenance is planned for later: a person chooses whether it can wait.

use pitlane_model::assessment::{Concern, ConcernChoice, ConcernKind};
use pitlane_model::case::Case;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::message::message;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{capitalize_first, format_list};
use pitlane_model::time::Time;

/// The choices are to drain now and, while the date has not come, to wait for it.
pub(super) fn assess_fault_before_date(case: &Case, now: Time) -> Option<Concern> {
    let node = &case.node;
    let begins = case.schedule.pending_date()?.begins;
    let faults = case.schedule.undecided_faults.intersection(&case.faults);
    let parts = format_list(faults.map(|fault| join_into_one_line(&format!("{} {}", fault.class, fault.component))));

    let headline = format!("{} of {node} failed before the planned work", capitalize_first(&parts));
    let detail = message!("The work is planned for {begins}. Until a person decides, the guests stay on {node}.");
    let mut concern = Concern::new(ConcernKind::FaultBeforeDate, headline, detail);

    concern.choices.push(ConcernChoice {
        label: "Drain now".to_owned(),
        consequence: message!("The date is given up, and no answer is awaited. Checks and approval still apply."),
        page: ConsolePage::Case(case.id),
        command: Some(case.command_to_begin_at_once()),
    });
    concern.choices.extend(case.command_to_keep_date().filter(|_| now < begins).map(|command| ConcernChoice {
        label: "It can wait".to_owned(),
        consequence: message!("The date and its approval stay. Another fault asks again."),
        page: ConsolePage::Case(case.id),
        command: Some(command),
    }));
    Some(concern)
}
