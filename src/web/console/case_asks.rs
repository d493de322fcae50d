//! What else may be asked about a case, each with its form.

use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::words::count;
use pitlane_ports::random_hex;

use crate::auth::Who;

/// A form that asks for something about the case. `fields`: between the key and the button.
pub fn form(base: &str, case: CaseId, ask: &str, class: &str, fields: Markup) -> Markup {
    html! {
        form class=[(!class.is_empty()).then_some(class)] method="post" action={ (base) "/cases/" (case) "/" (ask) } {
            input type="hidden" name="key" value=(random_hex::<16>());
            (fields)
        }
    }
}

/// Before it gives back by itself, and once.
pub fn may_be_called_off(who: &Who, case: &Case) -> bool {
    let ends_itself = matches!(case.phase, Phase::GivingBack { .. } | Phase::Closed { .. });
    !ends_itself && case.called_off().is_none() && who.role.may(Right::Operate)
}

pub fn call_off(base: &str, case: &Case, class: &str) -> Markup {
    form(
        base,
        case.id,
        "abort",
        class,
        html! {
            p { @if case.helper_work().is_some() { "A job that runs is waited for. Then the guests come home, and the round halts." }
            @else if matches!(case.phase, Phase::HandedOver { .. }) { "The job sheet says STOP WORKING. Everything goes back as soon as nobody works on the machine." }
            @else if case.in_place.is_some() { "Everything that is held goes back." } @else { "The guests come home, and everything that is held goes back." } }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.danger.wide { "Call it off" }
        },
    )
}

/// Beside the plan that waits for its approval.
pub fn not_now(base: &str, who: &Who, case: &Case) -> Markup {
    html! {
        @if case.awaits_approval().is_some() && who.role.may(Right::Operate) {
            section.card { h2 { "Not now?" } (form(base, case.id, "abort", "", html! {
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.wide { "Close the case, leave " (case.node) " in service" }
            })) }
        }
    }
}

pub fn more(base: &str, who: &Who, case: &Case) -> Markup {
    let may = |right| case.open() && who.role.may(right);
    let troubled = case.owed.tries.len() + case.owed.ill.len();
    html! {
        @if may(Right::Operate) && troubled > 0 {
            section.card { h2 { (count(troubled, "guest")) " in trouble" }
                (form(base, case.id, "retry", "", html! { button.btn { "Try failed moves again now" } })) }
        }
        @if may(Right::Report) {
            section.card { h2 { "Add a note" } (form(base, case.id, "note", "", html! {
                label { "For everybody who reads this case" textarea name="text" rows="3" required maxlength="4000" {} }
                label.pick { input type="checkbox" name="call" value="yes"; span { "Call the operators now" } }
                button.btn { "Add the note" }
            })) }
        }
        @if may(Right::Operate) { details.fold.card { summary { "Special cases" } (rare(base, case)) } }
    }
}

fn rare(base: &str, case: &Case) -> Markup {
    html! {
        (form(base, case.id, "accept", "", html! {
            p { "A part differs from before, and that is meant: the repair is proved without it." }
            label { "Part " small.dim { "as the check names it" } input name="part" required maxlength="400"; }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn { "It is meant" }
        }))
        (form(base, case.id, "heal", "", html! {
            p { "Let Ceph copy the data of disks that stay down, and give noout back." }
            button.btn { "Let Ceph heal" }
        }))
        (form(base, case.id, "retire", "", html! {
            p { (case.node) " does not come back: everything that is held goes back, and the case closes." }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.danger { "Close without " (case.node) }
        }))
    }
}
