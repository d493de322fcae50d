//! Work with a date: the overview's list of it, the date and letters that stand beside an approval, and what customers
//! have answered.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::case::Case;
use pitlane_model::case::schedule::WorkDate;
use pitlane_model::customers::{ContactStatus, Correspondence};
use pitlane_model::ids::CaseId;
use pitlane_model::node_state::{CustomerObjection, OperatorNeed};
use pitlane_model::rounds::Round;
use pitlane_model::rules::SiteFeatures;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{BudgetWait, Wait};

use super::marks::StatusMark;
use super::{formatting, words};

/// The most objections quoted for one case; the page of its customers lists all.
const OBJECTIONS_SHOWN: usize = 3;

/// The open objections of each case, as far as the user may see them.
pub(crate) type ObjectionsByCase = BTreeMap<CaseId, Vec<CustomerObjection>>;

/// Formats a day such as `Tue 19 January`.
pub(crate) fn format_day(at: Time) -> String {
    at.to_zoned_datetime(TimeZone::system()).strftime("%a %-d\u{a0}%B").to_string()
}

/// Formats the hours of the work, such as `22:00 to 04:00`. The end has its day if the work lasts a day or more.
fn format_hours(date: WorkDate) -> String {
    let from = formatting::format_time_of_day(date.begins);
    let to = formatting::format_time_of_day(date.ends);
    if date.ends.duration_since(date.begins).as_hours() < 24 {
        format!("{from} to {to}")
    } else {
        format!("{from} to {} {to}", format_day(date.ends))
    }
}

/// Renders what a person must know before approving: when the work happens, and how many customers are written to.
pub(crate) fn render_date_and_letters(case: &Case, letters_on_approval: Option<usize>) -> Html {
    html! {
        @if let Some(date) = case.schedule.pending_date() { b { "On " (format_day(date.begins)) ", " (format_hours(date)) "." } " " }
        @match letters_on_approval {
            Some(0) => "No customer is notified. ",
            Some(1) => { b { "1 customer is notified." } " " }
            Some(count) => { b { (count) " customers are notified." } " " }
            None => {}
        }
        (render_changes_since_approval(case))
    }
}

/// Says why the approval is asked for again, or which new warnings it outlasts for the present.
fn render_changes_since_approval(case: &Case) -> Html {
    let schedule = &case.schedule;
    let Some(approved) = &schedule.approval_for_date else { return html! {} };
    let deferred: Vec<&str> = schedule.deferred_warnings.values().map(String::as_str).collect();
    html! {
        @if case.needs_approval() && !schedule.unapproved_changes.is_empty() {
            b { "New since " (approved.approval.by) " approved it: " (words::truncate_line(&schedule.unapproved_changes.join("; "), 400)) "." } " "
        } @else if !deferred.is_empty() {
            "Note: " (words::truncate_line(&deferred.join("; "), 400)) ". The approval stands; if this is still so shortly before the date, pitlane asks again. "
        }
    }
}

/// Quotes the customers' objections. For users who may not see them, `objections` is empty and only `need` is shown.
pub(crate) fn render_objections(need: OperatorNeed, objections: &[CustomerObjection], now: Time) -> Html {
    html! {
        @if objections.is_empty() { p { (StatusMark::ActionNeeded.render_inline(&need.to_string())) } }
        @for objection in objections.iter().take(OBJECTIONS_SHOWN) {
            p {
                (StatusMark::ActionNeeded.render_inline(&words::truncate_line(&objection.headline(), 120))) " "
                @if !objection.text.is_empty() { "“" (words::truncate_line(&objection.text, 400)) "” " }
                small { (formatting::render_time_and_age(now, objection.at)) }
            }
        }
        @if objections.len() > OBJECTIONS_SHOWN { p { small { "and " (objections.len() - OBJECTIONS_SHOWN) " more" } } }
    }
}

/// Renders the list of planned work, earliest first.
pub(crate) fn render_planned_work(
    base_path: &str,
    snapshot: &TurnSnapshot,
    open_cases: &[Case],
    objections: &ObjectionsByCase,
    site: SiteFeatures,
    now: Time,
) -> Html {
    let case_row = |case: &Case| {
        let date = case.schedule.pending_date()?;
        let objections = objections.get(&case.id).map(Vec::as_slice).unwrap_or_default();
        Some((date.begins, render_case_row(base_path, snapshot, case, date, objections, site, now)))
    };
    let mut rows: Vec<(Time, Html)> = open_cases.iter().filter_map(case_row).collect();
    rows.extend(
        snapshot.state.unfinished_rounds().filter_map(|round| render_round_row(base_path, snapshot, round, site, now)),
    );
    rows.sort_by_key(|(begins, _)| *begins);
    html! {
        section.card #planned { @if !rows.is_empty() {
            h2 { "Planned work" }
            table.stack.tight.fixed {
                thead { tr { th scope="col" { "When" } th scope="col" { "What" } @if site.customers { th scope="col" { "Customers" } } } }
                tbody { @for (_, row) in &rows { (row) } }
            }
        } }
    }
}

fn render_case_row(
    base_path: &str,
    snapshot: &TurnSnapshot,
    case: &Case,
    date: WorkDate,
    objections: &[CustomerObjection],
    site: SiteFeatures,
    now: Time,
) -> Html {
    let situation = snapshot.node_situation(&case.node, Some(case));
    let address = format!("{base_path}/cases/{}", case.id);
    html! { tr {
        th scope="row" { (format_day(date.begins)) " " small { (format_hours(date)) } }
        td {
            a href=(address) { (words::case_heading(case)) }
            @if case.lacks_approval() { " " small { "not approved yet" } }
        }
        @if site.customers { td { @match situation.customer_need() {
            Some(need) => {
                (render_objections(need, objections, now))
                p.chips { a.btn href=(address) { @if objections.is_empty() { "Open the case" } @else { "Answer or change the date" } } }
            }
            None => { span.dim { (describe_contacts(snapshot, case)) } }
        } } }
    } }
}

/// Says how many customers have a letter about the case, and how many of them agree.
fn describe_contacts(snapshot: &TurnSnapshot, case: &Case) -> String {
    match snapshot.count_letters_on_approval(case) {
        Some(1..) if case.lacks_approval() => "not notified yet".to_owned(),
        _ => describe_letters(snapshot, case.id, true),
    }
}

/// Like [`describe_contacts`], for the letters with this number. Work that is not approved has none yet.
fn describe_letters(snapshot: &TurnSnapshot, number: CaseId, is_approved: bool) -> String {
    let written_to = Correspondence::group_by_customer(number, &snapshot.state.letters, &snapshot.state.answers);
    let agree = written_to.values().filter(|one| one.contact_status() == ContactStatus::Answered).count();
    match written_to.len() {
        0 if is_approved => "no emails".to_owned(),
        0 => "no emails before the approval".to_owned(),
        all => format!("emails to {}; {agree} confirmed", format_count(all, "customer")),
    }
}

/// The row of a round that waits for its date or for its calendar's next window, with the time at which it goes on.
fn render_round_row(
    base_path: &str,
    snapshot: &TurnSnapshot,
    round: &Round,
    site: SiteFeatures,
    now: Time,
) -> Option<(Time, Html)> {
    let begins = match (round.date, &round.wait) {
        (Some(date), _) if date.begins > now => date.begins,
        (_, Some(Wait::Budget(BudgetWait::OutsideWindow { shut }))) => shut.opens.as_ref()?.at,
        _ => return None,
    };
    let row = html! { tr {
        th scope="row" { (format_day(begins)) " " small { "from " (formatting::format_time_of_day(begins)) } }
        td { a href={ (base_path) "/rounds/" (round.name()) } { "Rolling update " (round.name()) } " " small {
            @if round.has_nothing_to_do() { "nothing to do so far" }
            @else { (format_count(round.remaining_nodes().count(), "node")) " to do" @if round.plan.pending_offer().is_some() { ", not approved yet" } }
        } }
        @if site.customers { td { @if let Some(number) = round.announcement_number() { span.dim { (describe_letters(snapshot, number, round.plan.was_approved())) } } } }
    } };
    Some((begins, row))
}

#[cfg(test)]
mod tests {
    use pitlane_model::wait::ApprovalWait;
    use serde_json::json;

    use super::*;
    use crate::tests::fakes::web_fixture;

    #[test]
    fn a_dated_approval_shows_its_note_or_why_it_is_asked_for_again() {
        let mut fixture = web_fixture();
        fixture.make_guest_move_await_approval("web1");
        fixture.set_wait(ApprovalWait::Approval { hash: "0123".into() }.into());
        let mut case = fixture.app.last_turn.borrow().state.cases[0].clone();
        let approval = json!({"by": "day", "at": "2027-01-12T09:00:00Z", "hash": "0123"});
        let approved = json!({"approval": approval, "harm": {}, "warnings": []});
        case.schedule.approval_for_date = serde_json::from_value(approved).expect("an approval");
        case.schedule.deferred_warnings.insert("key".into(), "pve4 has a fault".into());
        let text = render_date_and_letters(&case, None).into_string();
        assert!(text.contains("Note: pve4 has a fault. The approval stands"), "{text}");

        case.schedule.unapproved_changes = vec!["guest 101 would restart".into()];
        let text = render_date_and_letters(&case, None).into_string();
        assert!(text.contains("New since day approved it: guest 101 would restart."), "{text}");
    }
}
