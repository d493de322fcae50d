//! The forms for the secondary actions on a case, such as calling it off, retrying moves or adding a note.

use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::text::words::format_count;
use pitlane_ports::random_hex;

use crate::auth::Caller;

/// Renders a form that sends a request about the case. The form contains a hidden idempotency key, followed by
/// `fields`.
pub(crate) fn render_case_form(
    base_path: &str,
    case: CaseId,
    request_name: &str,
    css_class: &str,
    fields: Markup,
) -> Markup {
    html! {
        form class=[(!css_class.is_empty()).then_some(css_class)] method="post" action={ (base_path) "/cases/" (case) "/" (request_name) } {
            input type="hidden" name="key" value=(random_hex::<16>());
            (fields)
        }
    }
}

/// A case can be called off only once, and only before it starts giving back.
pub(crate) fn may_cancel_case(caller: &Caller, case: &Case) -> bool {
    let ends_itself = matches!(case.phase, Phase::GivingBack { .. } | Phase::Closed { .. });
    !ends_itself && case.pending_cancellation().is_none() && caller.role.has_right(AccessRight::Operate)
}

pub(crate) fn render_cancel_case_form(base_path: &str, case: &Case, css_class: &str) -> Markup {
    render_case_form(
        base_path,
        case.id,
        "abort",
        css_class,
        html! {
            p { @if case.active_helper_work().is_some() { "A job that runs is waited for. Then the guests come home, and the round halts." }
            @else if matches!(case.phase, Phase::HandedOver { .. }) { "The job sheet says STOP WORKING. Everything goes back as soon as nobody works on the machine." }
            @else if case.in_place.is_some() { "Everything that is held goes back." } @else { "The guests come home, and everything that is held goes back." } }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.danger.wide { "Call it off" }
        },
    )
}

/// The form that closes the case instead of approving its plan.
pub(crate) fn render_decline_card(base_path: &str, caller: &Caller, case: &Case) -> Markup {
    html! {
        @if case.approvable_plan().is_some() && caller.role.has_right(AccessRight::Operate) {
            section.card { h2 { "Not now?" } (render_case_form(base_path, case.id, "abort", "", html! {
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.wide { "Close the case, leave " (case.node) " in service" }
            })) }
        }
    }
}

pub(crate) fn render_secondary_case_actions(base_path: &str, caller: &Caller, case: &Case) -> Markup {
    let may = |right| case.is_open() && caller.role.has_right(right);
    let troubled = case.owed.tries.len() + case.owed.unhealthy.len();
    html! {
        @if may(AccessRight::Operate) && troubled > 0 {
            section.card { h2 { (format_count(troubled, "guest")) " in trouble" }
                (render_case_form(base_path, case.id, "retry", "", html! { button.btn { "Try failed moves again now" } })) }
        }
        @if may(AccessRight::Report) {
            section.card { h2 { "Add a note" } (render_case_form(base_path, case.id, "note", "", html! {
                label { "For everybody who reads this case" textarea name="text" rows="3" required maxlength="4000" {} }
                label.pick { input type="checkbox" name="call" value="yes"; span { "Call the operators now" } }
                button.btn { "Add the note" }
            })) }
        }
        @if may(AccessRight::Operate) { details.fold.card { summary { "Special cases" } (render_accept_heal_retire_forms(base_path, case)) } }
    }
}

fn render_accept_heal_retire_forms(base_path: &str, case: &Case) -> Markup {
    html! {
        (render_case_form(base_path, case.id, "accept", "", html! {
            p { "A part differs from before, and that is meant: the repair is proved without it." }
            label { "Part " small.dim { "as the check names it" } input name="part" required maxlength="400"; }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn { "It is meant" }
        }))
        (render_case_form(base_path, case.id, "heal", "", html! {
            p { "Let Ceph copy the data of disks that stay down, and give noout back." }
            button.btn { "Let Ceph heal" }
        }))
        (render_case_form(base_path, case.id, "retire", "", html! {
            p { (case.node) " does not come back: everything that is held goes back, and the case closes." }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.danger { "Close without " (case.node) }
        }))
    }
}
