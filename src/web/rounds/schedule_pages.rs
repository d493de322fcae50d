//! The pages of the schedules: their table, and one schedule with its form.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::api::rounds::{ComingDate, LastDate, ScheduleSource, ScheduleView};
use pitlane_model::message::Message;
use pitlane_model::request::RequestKind;
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rounds::schedule::DateOutcome;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::Time;

use super::{api, schedule_form};
use crate::WebState;
use crate::auth::Caller;
use crate::console::forms::{render_decision_form, submit_and_redirect};
use crate::console::kept_form::TypedFields;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};

pub(super) async fn show_schedule_list(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RequestQuery>,
) -> Result<Html, HttpRefusal> {
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        div { h1 { "Scheduled updates" } p.dim { "Before each date, pitlane makes the plan and sends it to you. What the standing approval covers runs without asking." } }
        (render_schedule_card(&web_state, &caller, None).await?)
    };
    Ok(render_schedule_page(&web_state, &caller, "Scheduled updates", main))
}

pub(super) async fn show_new_schedule_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
) -> Html {
    let main = html! {
        h1 { "A new schedule" }
        @if web_state.rules.rounds.calendars.is_empty() {
            p { (StatusMark::Warning.render_inline("A schedule needs a calendar for its window.")) " Add one beside the policies, as in " code { "docs/how-to/scheduled-updates.md" } "." }
        }
        (schedule_form::render_schedule_form(&web_state, &schedule_form::fill_new_schedule_fields(&web_state)))
    };
    render_schedule_page(&web_state, &caller, "A new schedule", main)
}

pub(super) async fn show_schedule_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(name): Path<String>,
) -> Result<Html, HttpRefusal> {
    let mut views = api::list_schedule_views(&web_state).await?;
    views.retain(|view| view.name == name);
    // The configuration's schedule comes first. It can hide a saved one, which can then only be removed.
    let view = views.first().ok_or_else(|| HttpRefusal::Missing(format!("schedule {name:?}")))?;
    let is_saved = view.source == ScheduleSource::Saved;
    let operates = caller.role.has_right(AccessRight::Operate);
    let title = format!("Schedule {name}");
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let main = html! {
        div { h1 { (title) } p { (capitalize_first(&view.schedule.describe_schedule())) "." } }
        section.card.narrow {
            (render_schedule_mistakes(view))
            dl.facts {
                dt { "Next dates" } dd { @for date in &view.next_dates { p { (formatting::format_weekday_and_date(date.begins.at)) ", " (formatting::format_time_of_day(date.begins.at)) } }
                    @if view.next_dates.is_empty() { (explain_missing_date(view)) } }
                dt { "Approval" } dd { (capitalize_first(&view.schedule.describe_approval())) "." }
                @if let Some(last) = &view.last { dt { "Last result" } dd { (render_last_result(&base, last, now)) } }
                @if view.missed_dates > 0 { dt { "Missed dates" } dd { (view.missed_dates) } }
                @if let Some(by) = &view.saved_by { dt { "Saved by" } dd { (by) } }
            }
            @if is_saved { (render_who_must_act(&caller, AccessRight::Operate)) }
            @else { p.rule { "This schedule is in the configuration file, and can only be changed there." } }
        }
        @if operates && is_saved { (schedule_form::render_schedule_form(&web_state, &schedule_form::fill_schedule_fields(&view.schedule))) }
        @if let Some(saved) = views.iter().find(|view| operates && view.source == ScheduleSource::Saved) { details.fold.card.narrow {
            summary { @if is_saved { "Remove the schedule" } @else { "Remove the saved schedule of the same name" } }
            (render_decision_form(&format!("{base}/schedules/{name}/remove"), &saved.schedule.facts(), html! {
                p { "It gets no further dates. A rolling update that has begun goes on." } button.btn.danger { "Remove " (name) }
            }))
        } }
    };
    Ok(render_schedule_page(&web_state, &caller, &title, main))
}

pub(super) async fn submit_schedule_removal(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(name): Path<String>,
    Form(typed): Form<TypedFields>,
) -> Result<Redirect, HttpRefusal> {
    let remove = RequestKind::Round(RoundRequest::RemoveSchedule { name });
    submit_and_redirect(&web_state, &caller, remove, typed.get("key"), "/schedules").await
}

fn render_schedule_page(web_state: &WebState, caller: &Caller, title: &str, main: Html) -> Html {
    let main = html! { p { a href={ (web_state.base_path()) "/rounds" } { "Rolling updates" } " " span.dim { "/ " (title) } } (main) };
    render_page(web_state, caller, &PageMeta { title, tab: NavTab::Rounds }, main)
}

/// Renders the table of all schedules, or of the one that is named `only`.
pub(super) async fn render_schedule_card(
    web_state: &WebState,
    caller: &Caller,
    only: Option<&str>,
) -> Result<Html, HttpRefusal> {
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let mut views = api::list_schedule_views(web_state).await?;
    views.retain(|view| only.is_none_or(|name| view.name == name));
    let may_add = only.is_none() && web_state.rules.rounds.allowed && caller.role.has_right(AccessRight::Operate);
    Ok(html! { section.card #schedules { @if only.is_none() || !views.is_empty() {
        div.head { h2 { @if only.is_some() { "Schedule" } @else { "Schedules" } } @if may_add { a href={ (base) "/new-schedule" } { "Add a schedule" } } }
        @if views.is_empty() { p.dim { "There is none. A schedule plans a rolling update for you, for example on every second Tuesday of a month." } }
        @else { table.stack.tight.fixed {
            thead { tr { @for head in ["Recurring update", "When", "Next date", "Last result"] { th scope="col" { (head) } } } }
            tbody { @for view in &views { (render_schedule_row(&base, view, now)) } }
        } }
    } } })
}

fn render_schedule_row(base_path: &str, view: &ScheduleView, now: Time) -> Html {
    let approval = if view.schedule.standing_approval.is_some() { "with a standing approval" } else { "always asks" };
    html! { tr {
        th scope="row" { a href={ (base_path) "/schedules/" (view.name) } { (view.name) } " "
            small { (approval) @if view.source == ScheduleSource::Configuration { "; read-only, from the configuration" } } }
        td { (capitalize_first(&view.rule)) @if let Some(window) = &view.window { " " small { "in the window " (window) } } }
        td data-of="Next" {
            @match view.next_dates.first() {
                Some(date) => { (render_next_date(base_path, date, now)) }
                None => { span.dim { (explain_missing_date(view)) } }
            }
            (render_schedule_mistakes(view))
        }
        td data-of="Last" { @match &view.last {
            Some(last) => { (render_last_result(base_path, last, now)) }
            None => { span.dim { "none yet" } }
        } }
    } }
}

fn explain_missing_date(view: &ScheduleView) -> &'static str {
    if view.schedule.reboot_due.is_some() && view.mistakes.is_empty() {
        "none until a reboot is overdue"
    } else {
        "none"
    }
}

fn render_schedule_mistakes(view: &ScheduleView) -> Html {
    html! {
        @for text in &view.mistakes { p { (StatusMark::Stop.render_inline(&words::to_sentence(text, 600))) } }
        @for text in &view.notes { p { (words::to_sentence(text, 600)) } }
    }
}

fn render_next_date(base_path: &str, date: &ComingDate, now: Time) -> Html {
    html! {
        (formatting::format_weekday_and_date(date.begins.at)) ", " (formatting::format_time_of_day(date.begins.at)) " "
        @match (&date.round, &date.blocked_by) {
            (Some(round), _) => { small { a href={ (base_path) "/rounds/" (round) } { "its plan" } } }
            (None, Some(why)) => { small.say.you { "not planned yet: " (messages::format_phrase(now, &Message::from_stored(&words::truncate_line(why, 300)))) } }
            (None, None) => { small { "the plan is sent on " (formatting::render_short_date(now, date.plan_sent.at)) } }
        }
    }
}

fn render_last_result(base_path: &str, last: &LastDate, now: Time) -> Html {
    let mark = match last.outcome {
        DateOutcome::Finished => StatusMark::Good,
        DateOutcome::Started => StatusMark::Working,
        DateOutcome::Skipped | DateOutcome::NoWindow => StatusMark::Idle,
        _ => StatusMark::Warning,
    };
    html! {
        (mark.render_inline(&messages::format_sentence(&Message::from_stored(&last.text), None, now))) " "
        small { @match last.ended_at { Some(at) => (formatting::format_date_with_year(at)), None => (last.day.0.strftime("%-d %b %Y")) } @if let Some(round) = &last.round { ", " a href={ (base_path) "/rounds/" (round) } { "report" } } }
    }
}
