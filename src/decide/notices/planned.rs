//! Notices to operators about planned work and its customers.

use super::table::{NoticeText, notice_text};
use crate::model::case::Case;
use crate::model::note::Noted;
use crate::model::notice::Urgency::{Page, Tell};
use crate::model::wait::{Source, Wait};

pub(super) fn of_note(what: &Noted, case: &Case) -> Option<NoticeText> {
    let (id, node) = (case.id, &case.node);
    let title = || format!("{node}: {what}");
    Some(match what {
        Noted::FaultBeforeTheDate { emergency: false, .. } => {
            let todo = format!("if it cannot wait: pitlane proceed {id} --emergency --reason WHY");
            notice_text(Page, "fault-before-the-date", title(), "waits as before.", todo)
        }
        Noted::FaultBeforeTheDate { emergency: true, .. } => {
            let todo = format!(
                "have the planned work done with the repair, or plan it again afterwards. pitlane show {id}"
            );
            notice_text(Page, "fault-before-the-date", title(), "follows the policy of the fault.", todo)
        }
        Noted::CustomersUnknown { .. } => {
            let todo = format!(
                "mend the list of customers, or tell them yourself. pitlane show {id} names the guests"
            );
            notice_text(Page, "customers-unknown", title(), "tries again while the guests leave.", todo)
        }
        Noted::Waits { wait } => {
            let urgency = match wait {
                Wait::CustomersSilent { due: true, .. } => Page,
                Wait::CustomersSilent { .. }
                | Wait::CustomersObject { .. }
                | Wait::CustomersNotAsked { .. }
                | Wait::OwnerUnknown { .. }
                | Wait::CannotSee { source: Source::Customers, .. }
                | Wait::DateMissed { .. } => Tell,
                Wait::Verdict { .. } if case.schedule.awaited().is_some() => Tell,
                _ => return None,
            };
            let date = case.schedule.date.map_or(0, |date| date.begins.as_second());
            let subject = format!("planned-{date}/{}", wait.headline());
            notice_text(
                urgency,
                &subject,
                format!("{node}, planned work: {wait}"),
                "does not begin while this is so.",
                wait.remedy_for(id),
            )
        }
        _ => return None,
    })
}
