//! The forms for the date of planned work: setting it, changing it, and starting without waiting for it.

use jiff::tz::TimeZone;
use maud::{Markup, html};
use pitlane_model::case::{Case, Phase};
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;
use pitlane_ports::random_hex;

use super::case_actions::render_case_form;
use super::formatting;
use crate::WebState;
use crate::auth::Caller;

/// The date and duration fields of the `/drain` form.
pub(crate) fn render_date_fields(required: bool, now: Time) -> Markup {
    let zone = TimeZone::system().iana_name().map_or_else(|| formatting::format_local_time_zone(now), str::to_owned);
    html! {
        label { "It begins at " small.dim { (zone) } input type="datetime-local" name="at" required[required]; }
        label { "It lasts " small.dim { "such as 2h30m; may stay empty" } input name="lasts" maxlength="20"; }
    }
}

/// Renders the panel with the date of planned work and the forms that change it. It is empty unless the case is still
/// preparing a drain.
pub(crate) fn render_date_card(web_state: &WebState, caller: &Caller, case: &Case, now: Time) -> Markup {
    let base = web_state.base_path();
    let date = case.schedule.pending_date();
    let customers = web_state.rules.customers.is_some();
    let operates = caller.role.has_right(AccessRight::Operate);
    let waits = matches!(case.phase, Phase::Preparing { .. }) && case.in_place.is_none() && !case.is_updated_in_place();
    let reason = html! { label { "Reason" input name="text" required maxlength="400"; } };
    html! {
        @if waits && (operates || date.is_some()) { section.card {
            h2 { "Date" }
            p data-live="date" { @match date {
                Some(date) => { "From " b { (formatting::render_time(now, date.begins)) } " to " (formatting::render_time(now, date.ends)) "." }
                None => "As soon as the checks pass.",
            } }
            @if operates {
                @if case.owed.is_settled() { details.fold { summary { "Choose a date" } form method="post" action={ (base) "/drain" } {
                    input type="hidden" name="key" value=(random_hex::<16>());
                    input type="hidden" name="node" value=(case.node);
                    (render_date_fields(true, now))
                    button.btn.wide { "Plan the work for this date" }
                } } }
                @if customers && date.is_some() { details.fold { summary { "Answers are missing" } (render_case_form(&base, case.id, "proceed", "", html! {
                    p { "It begins at its date without them, where the policy allows that. An objection still stops it." }
                    (reason) button.btn.wide { "Go on without the answers" }
                })) } }
                @if customers || date.is_some() { details.fold { summary { "It cannot wait" } (render_case_form(&base, case.id, "proceed", "", html! {
                    input type="hidden" name="emergency" value="yes";
                    p { "It does not wait for a date or for customers. Checks and approval are still required." }
                    (reason) button.btn.danger.wide { "Declare an emergency" }
                })) } }
            }
        } }
    }
}
