//! The banner that says pitlane is paused, and the resume button.

use maud::{Html, html};
use pitlane_model::pause::OperatorPause;
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::kill_file_remedy;

use super::forms::render_decision_form;
use super::marks::StatusMark;
use super::{formatting, words};
use crate::auth::Caller;

/// Whether pitlane is paused by a request or by the kill file.
pub(crate) fn is_paused(snapshot: &TurnSnapshot) -> bool {
    snapshot.state.paused.is_some() || snapshot.observed.kill_file
}

/// Renders the banner that says pitlane is paused. Returns `None` if it is not paused.
pub(crate) fn render_paused_banner(
    base_path: &str,
    caller: &Caller,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Option<Html> {
    let holds = snapshot.state.cases.iter().any(|case| !case.owed.is_settled());
    let still = html! { " It starts nothing new." @if holds { " It undoes no changes either." } };
    let Some(pause) = &snapshot.state.paused else {
        return snapshot.observed.kill_file.then(|| html! {
            section.call.you { (StatusMark::Paused.render_icon()) div {
                h1 { "pitlane is stopped by its kill file" }
                p { "A file on its host stops it." (still) " To resume: " code { (kill_file_remedy(&snapshot.observed.kill_files)) } }
            } }
        });
    };
    let reasons = pause.list_reasons();
    Some(html! {
        section.call.you {
            (StatusMark::Paused.render_icon())
            div {
                h1 { "pitlane is paused" }
                @for one in &reasons {
                    p { (one.by) " paused it at " (formatting::render_time_and_age(now, one.at)) ": “" (words::truncate_line(&one.reason, 400))
                        "”." @if reasons.len() == 1 { (still) } }
                }
                @if reasons.len() > 1 { p { (still) } }
            }
            (render_resume_form(base_path, caller, pause, true))
        }
    })
}

/// Put it beside the reasons of the pause, because it ends them all.
pub(super) fn render_resume_form(base_path: &str, caller: &Caller, pause: &OperatorPause, is_main: bool) -> Html {
    if !caller.role.has_right(AccessRight::Operate) {
        return html! {};
    }
    let count = pause.list_reasons().len();
    let button = html! { button.btn.main[is_main] { "Resume" @if count > 1 { ", and end all " (count) " pauses" } } };
    render_decision_form(&format!("{base_path}/resume"), &OperatorPause::facts_of(Some(pause)), button)
}
