//! Planned work and its customers. No entry names a customer: nothing can be deleted from the journal.

use crate::customers::Occasion;

macro_rules! customers {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    Scheduled { by: Person, begins: Time, ends: Time, reason: String }
        says("{by} plans the work from {} to {}{}.", to_the_second(*begins), to_the_second(*ends), because(reason));
    ApprovalCarried { by: Person, from: PlanHash, to: PlanHash }
        says("Planned anew: plan {} does no more harm than plan {}, which {by} approved.", to.short(), from.short());
    LettersWritten { occasion: Occasion, customers: usize }
        says("A letter is written to {}: {}.", count(*customers, "customer"), customers::about(*occasion));
    AnswersWaived { by: Person, reason: String }
        says("{by} lets the work go on without the missing answers{}.", because(reason));
    Emergency { by: Person, reason: String }
        says("{by} declares an emergency{}. The work waits for no date and no customer.", because(reason));
    FaultBeforeTheDate { fault: FaultKey, emergency: bool }
        says(
            "{fault} fails before the planned work. {}",
            if *emergency { "This is an emergency: it waits for no date and no customer." } else { "A person decides whether it can wait." }
        );
    CustomersUnknown { why: String }
        says("The work begins, and no new letter can be written: {why}.");

    } };
}

pub(super) fn about(occasion: Occasion) -> &'static str {
    match occasion {
        Occasion::Announced => "the announcement",
        Occasion::Reminder => "a reminder",
        Occasion::Moved => "the work has another date",
        Occasion::Changed => "the effect on their guests has changed",
        Occasion::Postponed => "the work is postponed",
        Occasion::Cancelled => "the work is cancelled",
        Occasion::Begun => "the work has begun",
        Occasion::Late => "the work takes longer",
        Occasion::Finished => "the work is over",
        Occasion::Outage => "their guests are down",
        Occasion::OutageUpdate => "news of the outage",
        Occasion::Recovered => "the recovery is over",
    }
}
