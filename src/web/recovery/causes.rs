//! The causes of red and yellow cards, each with its remedy.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use pitlane_model::api::recovery::RecoveryView;
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{FindingKind, RecoveryFinding};
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{format_count, format_list};

use super::forms::render_start_test_form;
use super::guest_table::{GuestFilter, status_mark_for_card_colour};
use super::restore_tests::has_automatic_tests;
use crate::auth::Caller;
use crate::console::messages;
use crate::console::words;

const CAUSES_SHOWN: usize = 10;
const NAMES_SHOWN: usize = 3;

pub(super) fn render_causes(base_path: &str, caller: &Caller, view: &RecoveryView) -> Html {
    let names: BTreeMap<GuestId, &str> = view.cards.iter().map(|card| (card.guest, card.name.as_str())).collect();
    let name = |guest: &GuestId| words::truncate_line(names.get(guest).copied().unwrap_or_default(), 40);
    let may_start_test = has_automatic_tests(view) && caller.role.has_right(AccessRight::Operate);
    let all = view.findings_with_affected_guests();
    // One kind of cause can have another text for each guest. The first of every kind is chosen before the second of
    // any, so that such a kind does not hide the others.
    let mut kinds = BTreeSet::new();
    let (firsts, repeats): (Vec<usize>, Vec<usize>) =
        (0..all.len()).partition(|index| kinds.insert(all[*index].1.kind));
    let shown: BTreeSet<usize> = firsts.into_iter().chain(repeats).take(CAUSES_SHOWN).collect();
    html! { @if !all.is_empty() { section.card {
        div.head { h2 { "What to fix" } small { "the worst first, one line for each cause" } }
        ul.list.why.does { @for (colour, finding, guests) in shown.iter().map(|index| &all[*index]) {
            @let mark = status_mark_for_card_colour(*colour);
            li class=(mark.css_class()) { (mark.render_icon())
                div {
                    b { (list_first_names(guests.iter().take(NAMES_SHOWN).map(name).collect(), guests.len())) ": " (finding.text) }
                    p { (describe_finding_remedy(finding)) "." }
                }
                @if guests.len() > 1 && !is_fixed_by_restore_test(finding) {
                    a.btn href=(GuestFilter::for_cause(finding.kind).address(base_path)) { "Show the guests" }
                } @else if let Some(guest) = guests.first().filter(|_| may_start_test && is_fixed_by_restore_test(finding)) {
                    (render_start_test_form(base_path, *guest, &format!("Test {} now", name(guest))))
                } @else if let Some(guest) = guests.first() {
                    a.btn.whole href={ (base_path) "/guests/" (guest) } { @if is_fixed_by_restore_test(finding) { "Test " } @else { "Show " } (name(guest)) }
                }
            }
        } }
        @if all.len() > shown.len() { p.dim.rule { "And " (format_count(all.len() - shown.len(), "more cause")) ". Each guest's page lists its own." } }
    } } }
}

fn list_first_names(first_names: Vec<String>, count: usize) -> String {
    match count - first_names.len() {
        0 => format_list(first_names),
        more => format!("{} and {more} more", first_names.join(", ")),
    }
}

fn is_fixed_by_restore_test(finding: &RecoveryFinding) -> bool {
    use FindingKind::{BootNotSeen, NeverTested, RateUnknown, TestOverdue, TrialFailed};
    matches!(finding.kind, TrialFailed | BootNotSeen | TestOverdue | NeverTested | RateUnknown)
}

/// The finding's remedy, without the command for which the page has a button.
pub(super) fn describe_finding_remedy(finding: &RecoveryFinding) -> String {
    match finding.kind {
        FindingKind::TrialFailed => "Fix the cause, then test again".to_owned(),
        FindingKind::BootNotSeen => "A VM needs a running guest agent. See to that, then test again".to_owned(),
        FindingKind::NeverTested => "Fix the cause shown on the guest's page, then test it".to_owned(),
        FindingKind::TestOverdue => "Test it now, or widen the calendar or the budget in recovery.tests".to_owned(),
        FindingKind::RateUnknown => "Measure it with a restore test".to_owned(),
        _ => messages::format_advice(&finding.remedy),
    }
}
