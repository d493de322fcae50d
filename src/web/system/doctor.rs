//! The page of `pitlane doctor`: what is missing in the setup, what may be taken away, and what could be added.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::doctor::{DoctorFindings, describe_service_problems};
use pitlane_model::api::views::ServiceStatus;
use pitlane_model::message::Message;
use pitlane_model::roles::AccessRight;

use super::{DOCTOR_PAGE, render_system_page};
use crate::WebState;
use crate::api::build_status;
use crate::auth::Caller;
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::error::HttpRefusal;
use crate::hardware::build_hardware_report;

/// Shows what the service already knows. Outside systems are asked only when the button is pressed.
pub(super) async fn show_doctor_page(State(web_state): State<WebState>, ConsoleUser(caller): ConsoleUser) -> Html {
    let status = build_status(&web_state, &caller).await;
    let text =
        html! { "The check asks Proxmox and every other configured system. It only reads, and sends no notification." };
    let main = html! {
        (render_doctor_banner(&web_state, &caller, StatusMark::Idle, "Is everything there that pitlane needs?", text))
        (render_finding_list(StatusMark::Warning, "Known without a check", &list_known_problems(&status)))
    };
    render_system_page(&web_state, &caller, &DOCTOR_PAGE, main)
}

pub(super) async fn submit_doctor_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
) -> Result<Html, HttpRefusal> {
    let missing = || HttpRefusal::Missing("configuration file whose systems could be checked".to_owned());
    let doctor = web_state.doctor.as_ref().ok_or_else(missing)?;
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let mut findings = doctor.examine_setup().await;
    findings.missing.splice(0..0, describe_service_problems(&build_status(&web_state, &caller).await));
    findings.add_hardware_coverage(&build_hardware_report(&web_state, None));
    let conclusion = findings.describe_complete_setup();
    let DoctorFindings {
        works,
        missing,
        expiring,
        too_much,
        mut could_be_added,
        blocks_drains,
        not_watched,
        by_design,
        fans_not_watched,
        fans_not_checked,
    } = findings;
    could_be_added.retain(|line| !blocks_drains.contains(line));
    let (mark, title) = match missing.len() {
        0 if !blocks_drains.is_empty() => (StatusMark::ActionNeeded, "No node can be drained yet".to_owned()),
        0 if !fans_not_watched.is_empty() => (StatusMark::Warning, conclusion),
        0 if !fans_not_checked.is_empty() => (StatusMark::Idle, conclusion),
        0 => (StatusMark::Good, conclusion),
        1 => (StatusMark::ActionNeeded, "1 thing is missing".to_owned()),
        count => (StatusMark::ActionNeeded, format!("{count} things are missing")),
    };
    let now = web_state.clock.now();
    let text = html! { "Checked at " (formatting::render_time(now, now)) ", with the configuration that is in force." };
    let main = html! {
        (render_doctor_banner(&web_state, &caller, mark, &title, text))
        (render_finding_list(StatusMark::Stop, "Missing", &missing))
        (render_finding_list(StatusMark::Stop, "Blocks every drain", &blocks_drains))
        (render_finding_list(StatusMark::Unknown, "Not watched", &not_watched))
        (render_finding_list(StatusMark::Warning, "Will expire", &expiring))
        (render_finding_list(StatusMark::Warning, "Can be removed", &too_much))
        (render_finding_list(StatusMark::Idle, "Could be added", &could_be_added))
        (render_finding_list(StatusMark::Idle, "By design", &by_design))
        (render_finding_list(StatusMark::Good, "Works", &works))
    };
    Ok(render_system_page(&web_state, &caller, &DOCTOR_PAGE, main))
}

/// The problems of the setup that `pitlane status` prints.
fn list_known_problems(status: &ServiceStatus) -> Vec<Message> {
    let mut problems: Vec<String> = Vec::new();
    problems.extend(status.token.iter().flat_map(|rights| rights.describe_problems()));
    problems.extend(status.pin_warnings.iter().cloned());
    problems.extend(status.token_warning.clone());
    problems.extend(status.not_asked.iter().map(|(node, why)| format!("{node} is not polled: {why}")));
    problems.extend(status.config.iter().flat_map(|config| config.tickets_lack.iter().cloned()));
    let failures = describe_service_problems(status).into_iter().chain(status.access_warnings.iter().cloned());
    let failures = failures.chain(status.watch_warnings.iter().cloned());
    failures.chain(problems.into_iter().map(Message::from)).collect()
}

fn render_doctor_banner(web_state: &WebState, caller: &Caller, mark: StatusMark, title: &str, text: Html) -> Html {
    let configured = web_state.doctor.is_some();
    html! { section class={ "call " (mark.css_class()) @if mark != StatusMark::ActionNeeded { " calm" } } {
        (mark.render_icon())
        div { h1 { (title) }
            @if configured { p { (text) } (render_who_must_act(caller, AccessRight::Operate)) }
            @else { p { "This pitlane runs without a configuration file, so it has no systems to check." } }
        }
        @if configured && caller.role.has_right(AccessRight::Operate) {
            form method="post" action={ (web_state.base_path()) "/doctor" } { button.btn.main { "Check the setup now" } }
        }
    } }
}

fn render_finding_list(mark: StatusMark, title: &str, findings: &[Message]) -> Html {
    html! { @if !findings.is_empty() { section.card { h2 { (title) } ul.list.why { @for finding in findings {
        li class=(mark.css_class()) { (mark.render_icon()) span.whole { (words::truncate_line(finding, 2_000)) } }
    } } } } }
}
