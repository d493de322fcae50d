//! Planned work and its customers. No entry names a customer: nothing can be deleted from the journal.

use crate::customers::LetterOccasion;

macro_rules! customers {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    Scheduled { by: Person, begins: Time, ends: Time, reason: String }
        says("{by} plans the work from {} to {}{}.", format_timestamp(*begins), format_timestamp(*ends), reason_suffix(reason));
    ApprovalCarried { by: Person, from: PlanHash, to: PlanHash }
        says("Planned anew: plan {} does no more harm than plan {}, which {by} approved.", to.short_form(), from.short_form());
    LettersWritten { occasion: LetterOccasion, customers: usize }
        says("A letter is written to {}: {}.", format_count(*customers, "customer"), customers::about(*occasion));
    AnswersWaived { by: Person, reason: String }
        says("{by} lets the work go on without the missing answers{}.", reason_suffix(reason));
    Emergency { by: Person, reason: String }
        says("{by} declares an emergency{}. The work waits for no date and no customer.", reason_suffix(reason));
    FaultBeforeTheDate { fault: FaultKey, emergency: bool }
        says(
            "{fault} fails before the planned work. {}",
            if *emergency { "This is an emergency: it waits for no date and no customer." } else { "A person decides whether it can wait." }
        );
    CustomersUnknown { why: String }
        says("The work begins, and no new letter can be written: {why}.");

    } };
}

pub(super) fn about(occasion: LetterOccasion) -> &'static str {
    match occasion {
        LetterOccasion::Announced => "the announcement",
        LetterOccasion::Reminder => "a reminder",
        LetterOccasion::Moved => "the work has another date",
        LetterOccasion::Changed => "the effect on their guests has changed",
        LetterOccasion::Postponed => "the work is postponed",
        LetterOccasion::Cancelled => "the work is cancelled",
        LetterOccasion::Begun => "the work has begun",
        LetterOccasion::Late => "the work takes longer",
        LetterOccasion::Finished => "the work is over",
        LetterOccasion::Outage => "their guests are down",
        LetterOccasion::OutageUpdate => "news of the outage",
        LetterOccasion::Recovered => "the recovery is over",
    }
}
