//! The forms for the date of planned work: setting it, changing it, and starting without waiting for it.

use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::assessment::Concern;
use pitlane_model::case::{Case, Phase};
use pitlane_model::roles::AccessRight;
use pitlane_model::rules::SiteFeatures;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::case_actions::render_case_form;
use super::formatting;
use super::forms::{render_decision_form, render_idempotency_key_field, render_revision_field};
use crate::WebState;
use crate::auth::Caller;

/// The date and duration fields of the `/drain` form.
pub(crate) fn render_date_fields(required: bool, now: Time) -> Html {
    let zone = TimeZone::system().iana_name().map_or_else(|| formatting::format_local_time_zone(now), str::to_owned);
    html! {
        label { "It begins at " small.dim { (zone) } input type="datetime-local" name="at" required[required]; }
        label { "It lasts " small.dim { "such as 2h30m; may stay empty" } input name="lasts" maxlength="20"; }
    }
}

/// Renders the panel with the date of planned work and the forms that change it. It is empty unless the case is still
/// preparing a drain.
pub(crate) fn render_date_card(web_state: &WebState, caller: &Caller, case: &Case, now: Time) -> Html {
    let base = web_state.base_path();
    let date = case.schedule.pending_date();
    let customers = web_state.rules.customers.is_some();
    let operates = caller.role.has_right(AccessRight::Operate);
    let waits = matches!(case.phase, Phase::Preparing { .. }) && case.in_place.is_none() && !case.is_updated_in_place();
    let snapshot = web_state.last_turn.borrow().clone();
    let site = web_state.rules.site_features();
    html! {
        @if waits && (operates || date.is_some()) { section.card {
            h2 { "Date" }
            p { @match date {
                Some(date) => { "From " b { (formatting::render_time(now, date.begins)) } " to " (formatting::render_time(now, date.ends)) "." }
                None => "As soon as the checks pass.",
            } }
            @if operates {
                @if case.owed.is_settled() { details.fold { summary { "Choose a date" } (render_date_form(&base, case, now)) } }
                @if customers && date.is_some() { details.fold { summary { "Answers are missing" } (render_case_form(&base, case.id, "proceed", "", html! {
                    p { "It begins at its date without them, where the policy allows that. An objection still stops it." }
                    (render_reason_fields(case, &snapshot)) button.btn.wide { "Go on without the answers" }
                })) } }
                @if customers || date.is_some() { details.fold { summary { "It cannot wait" } (render_emergency_form(&base, case, &snapshot, site)) } }
            }
        } }
    }
}

/// Renders the choices for work that customers must be told of, as cards within a banner.
pub(crate) fn render_date_choices(
    base_path: &str,
    caller: &Caller,
    view: &CaseView,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Html {
    let case = &view.case;
    html! { @if caller.role.has_right(AccessRight::Operate) { div.under.side {
        div.card { h2 { "Choose a date" } @match &case.work {
            Some(work) => { a.btn.main.wide href={ (base_path) "/rounds/" (work.round) } { "Open the rolling update" } }
            None => (render_date_form(base_path, case, now)),
        } }
        div.card { h2 { "It cannot wait" } (render_emergency_form(base_path, case, snapshot, view.site)) }
    } } }
}

fn render_date_form(base_path: &str, case: &Case, now: Time) -> Html {
    let fields = html! {
        input type="hidden" name="node" value=(case.node);
        (render_date_fields(true, now))
        button.btn.wide.main[case.needs_date()] { "Plan the work for this date" }
    };
    render_decision_form(&format!("{base_path}/drain"), &Case::facts_of_node(&case.node, Some(case)), fields)
}

fn render_emergency_form(base_path: &str, case: &Case, snapshot: &TurnSnapshot, site: SiteFeatures) -> Html {
    let fields = html! {
        input type="hidden" name="emergency" value="yes";
        p { "It does not wait for a date" @if site.customers { " or for customers" } ". Checks and approval are still required." }
        (render_reason_fields(case, snapshot))
        button.btn.danger.wide { @if site.has_audience() { "Declare an emergency" } @else { "Begin now" } }
    };
    render_case_form(base_path, case.id, "proceed", "", fields)
}

fn render_reason_fields(case: &Case, snapshot: &TurnSnapshot) -> Html {
    let facts = case.facts().with_objections(case.id, &snapshot.state.answers);
    html! { (render_revision_field(&facts)) label { "Reason" input name="text" required maxlength="400"; } }
}

/// Renders the choices about a fault beside planned work, as cards within a banner.
pub(crate) fn render_fault_choices(
    base_path: &str,
    caller: &Caller,
    concern: &Concern,
    case: &Case,
    snapshot: &TurnSnapshot,
) -> Html {
    let may_choose = caller.role.has_right(AccessRight::Operate);
    let Some(date) = case.schedule.pending_date().filter(|_| may_choose) else { return html! {} };
    let facts = case.facts().with_objections(case.id, &snapshot.state.answers);
    html! { div.under.side {
        @if let Some(drain) = concern.choices.first() { (render_case_form(base_path, case.id, "proceed", "card", html! {
            (render_revision_field(&facts))
            input type="hidden" name="emergency" value="yes";
            input type="hidden" name="text" value="a part has failed";
            b { "Repair it now" } p { (drain.consequence) }
            button.btn.main.wide { (drain.label) }
        })) }
        @if let Some(wait) = concern.choices.get(1) { form.card method="post" action={ (base_path) "/drain" } {
            (render_idempotency_key_field())
            (render_revision_field(&Case::facts_of_node(&case.node, Some(case))))
            input type="hidden" name="node" value=(case.node);
            input type="hidden" name="at" value=(date.begins);
            b { "Repair it with the planned work" } p { (wait.consequence) }
            button.btn.wide { (wait.label) }
        } }
    } }
}
