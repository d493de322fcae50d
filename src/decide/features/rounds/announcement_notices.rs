//! Notices to operators about the customers of a round that has a date.

use pitlane_model::case::Case;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::customers::CustomerOutlook;
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::Round;
use pitlane_model::state::TurnDecision;
use pitlane_model::wait::{AccessWait, CustomerWait, ReadingSource, Wait};

use super::notices::describe_round;
use crate::features::customers::AnnouncedWork;
use crate::features::notices::{NoticeDraft, NoticeText, add_notice, notice_text};
use crate::view::DecisionView;

/// Tells the operator, once for each date, what keeps the customers' consent from being complete.
pub(super) fn add_customer_notices<'a>(
    round: &Round,
    work: &AnnouncedWork<'a>,
    outlook: &Result<CustomerOutlook, Wait>,
    cases: &[Case],
    view: &DecisionView<'a>,
    decision: &mut TurnDecision,
) {
    let (Some(start), Some(rules), name) = (work.planned_start, &view.rules.customers, round.name()) else { return };
    let mut tell = |topic: &str, title: &str, todo: String| {
        let title = format!("rolling update {name}: {title}");
        let id = format!("round/{}/planned-{}/{topic}", round.key(), start.as_second());
        let text = notice_text(Tell, &id, title, "does not interrupt these guests while this is so.", todo);
        let text =
            NoticeText { facts: describe_round(round, None), ..text }.linking_to(ConsolePage::Round(round.key()));
        add_notice(NoticeDraft::new(text, view), false, view, decision);
    };

    let outlook = match outlook {
        Ok(outlook) => outlook,
        Err(wait @ Wait::Access(AccessWait::CannotSee { source: ReadingSource::Customers, .. }))
            if !wait.needs_detailed_read() =>
        {
            return tell(wait.name(), &wait.to_string(), wait.remedy().into());
        }
        // If unknown, a later turn sends the notices.
        Err(_) => return,
    };

    let guests = work.unowned_guests_holding_work(&outlook.unowned, rules);
    if !guests.is_empty() {
        let wait = Wait::Customer(CustomerWait::OwnerUnknown { guests });
        tell(wait.name(), &wait.to_string(), wait.remedy_for_case(work.number).into());
    }

    let told = work.current_correspondences(view);
    let is_silent = |id| told.get(id).is_some_and(|one| one.current_answer().is_none() && one.newest.delivery.ended);
    for (topic, title) in work.reasons_to_call_customers(outlook.awaited.iter().any(is_silent), view) {
        tell(&topic, title, format!("pitlane customers calls {name} lists them; record their answers"));
    }

    // A case with a date of its own was announced separately.
    if let Some(case) = round.current_case(cases).filter(|case| case.schedule.date.is_none())
        && let Some(wait @ Wait::Customer(CustomerWait::CustomersSilent { .. } | CustomerWait::CustomersObject { .. })) =
            &case.wait
    {
        tell(
            &format!("due-{}", case.id),
            &format!("{} waits; {wait}", case.node),
            wait.remedy_for_case(case.id).into(),
        );
    }
}
