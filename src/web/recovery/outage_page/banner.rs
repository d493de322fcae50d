//! The banner of a failed node's page, which asks for the next step, and the strip of all steps below it.

use maud::{Html, html};
use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreState, GuestRestoreView, RecoveryOffer};
use pitlane_model::message::Message;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::Outage;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{format_count, format_list};

use super::{OutagePage, RecoveryStage, stuck};
use crate::console::case_banner::render_ending_form;
use crate::console::forms::render_form_with_idempotency_key;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::conversation::api::sheet_link_for_caller;
use crate::recovery::power::{render_power_form, render_power_order};

const NAMES_SHOWN: usize = 3;

pub(super) fn render_banner(page: &OutagePage<'_>, step: RecoveryStage<'_>) -> Html {
    let link = |to: &str, label: &str| html! { div.row { a.btn.main href=(to) { (label) } } };
    let node = &page.plan.node;
    let back = page.plan.count_guests_back();
    let so_far = match back {
        0 => String::new(),
        1 => "1 guest is back. ".to_owned(),
        _ => format!("{back} guests are back. "),
    };
    let (mark, title, text, action) = match step {
        RecoveryStage::AwaitBoot => (
            StatusMark::Working,
            format!("{so_far}{node} is starting"),
            render_power_order(page.plan, page.now),
            html! {},
        ),
        RecoveryStage::ConfirmPowerOff => (
            StatusMark::ActionNeeded,
            format!("First, make sure that {node} is off"),
            html! {
                p { "If it is only cut off, its guests still write. Starting them a second time would damage their data." }
                (render_power_order(page.plan, page.now)) (render_who_must_act(page.caller, AccessRight::Operate))
            },
            render_power_off_forms(page),
        ),
        RecoveryStage::Approve(offer) => {
            let is_first = page.plan.offline && page.approval.given.is_empty();
            let known = if is_first { format!("{node} is off. ") } else { so_far };
            let title = format!("{known}May pitlane {}?", describe_offered_work(page, offer));
            (StatusMark::ActionNeeded, title, render_offer(page, offer), render_approve_form(page, offer))
        }
        RecoveryStage::Blocked(why) => {
            let why = messages::format_sentence(why, None, page.now);
            (
                StatusMark::Warning,
                format!("{so_far}The recovery is waiting"),
                html! { p { (why.trim_end_matches('.')) "." } },
                html! {},
            )
        }
        RecoveryStage::Stuck => return stuck::render_stuck_banner(page, &page.stuck_guests().collect::<Vec<_>>()),
        RecoveryStage::Stalled => {
            let waits = html! { @for line in page.open_guests().take(NAMES_SHOWN) {
                @if let Some(GuestExecutionView::Queued { waits_for }) = &line.execution {
                    p { (line.name) " waits for " (messages::format_phrase(page.now, &Message::from_stored(waits_for))) "." }
                }
            } };
            (StatusMark::Warning, format!("{so_far}The recovery is waiting"), waits, html! {})
        }
        RecoveryStage::Wait => {
            let title = format!("{so_far}Waiting for {}", list_names(page.open_guests()));
            (StatusMark::Working, title, render_work_in_progress(page), html! {})
        }
        RecoveryStage::Failback => {
            let left_out: Vec<_> =
                page.plan.guests_that_ran().filter(|line| line.state == GuestRestoreState::Skipped).collect();
            let title = match left_out.as_slice() {
                [] => "All guests are back".to_owned(),
                lines => format!("{so_far}Left out: {}", list_names(lines.iter().copied())),
            };
            let next = if page.plan.offline { format!("Repair {node} next.") } else { format!("{node} is online.") };
            let ending =
                page.case.as_ref().and_then(|view| render_ending_form(&page.web_state.base_path(), page.caller, view));
            let text = html! {
                p { (next) @if !page.plan.away.is_empty() { " On other nodes: " (format_count(page.plan.away.len(), "guest")) "." } }
                @if let Some(why) = page.plan.power.as_ref().and_then(|power| power.on.refusal.as_ref()).filter(|_| page.plan.offline) {
                    p { "pitlane cannot switch it on yet: " (messages::format_phrase(page.now, &why.without_full_stop())) "." }
                }
                @if let Some(case) = page.plan.case { p {
                    @if ending.is_some() { "The failback waits for the end of " } @else { "The repair is reported in " }
                    a href={ (page.web_state.base_path()) "/cases/" (case) } { "case " (case) } "."
                } }
                (render_power_order(page.plan, page.now))
            };
            let main = match page.plan.case {
                _ if let Some(form) = ending => form,
                Some(case) if page.plan.offline => {
                    link(&format!("{}/cases/{case}", page.web_state.base_path()), "Open the case")
                }
                _ if page.plan.home.is_empty() || page.plan.offline => html! {},
                _ if page.plan.away.is_empty() => link("#failback", "See what is left"),
                _ => link("#failback", "Go to the failback"),
            };
            let action = html! { (main) @if page.may_operate() && !left_out.is_empty() { div.under { div.row {
                @for line in left_out {
                    (page.forms.render_guest_form("retry", line.guest, html! { button.btn.whole { "Bring " (line.name) " back after all" } }))
                }
            } } } };
            let mark = if back == page.plan.guests_that_ran().count() { StatusMark::Good } else { StatusMark::Warning };
            (mark, title, text, action)
        }
    };
    html! { section class={ "call " (mark.css_class()) } { (mark.render_icon()) div { h2 { (title) } (text) } (action) } }
}

/// How many of the offered guests were off, and are only moved.
fn count_offered_stopped_guests(page: &OutagePage<'_>, offer: &RecoveryOffer) -> usize {
    page.plan.lines.iter().filter(|line| line.was_off && offer.guests.contains(&line.guest)).count()
}

fn describe_offered_work(page: &OutagePage<'_>, offer: &RecoveryOffer) -> String {
    let stopped = count_offered_stopped_guests(page, offer);
    Outage::describe_recovery_of(offer.guests.len() - stopped, stopped)
}

fn list_names<'a>(lines: impl Iterator<Item = &'a GuestRestoreView>) -> String {
    let mut names: Vec<String> = lines.map(|line| words::truncate_line(&line.name, 40)).collect();
    if names.len() > NAMES_SHOWN {
        let more = names.split_off(NAMES_SHOWN - 1).len();
        names.push(format!("{more} more"));
    }
    format_list(names)
}

fn render_power_off_forms(page: &OutagePage<'_>) -> Html {
    if !page.may_operate() {
        return html! {};
    }
    let web_state = page.web_state;
    let plan = page.plan;
    let place = web_state.rules.recovery.machines.get(&plan.node).map(|machine| machine.place.as_str());
    let sheet = page.case.as_ref().filter(|_| web_state.jobs.may_confirm_power_off);
    let sheet = sheet.and_then(|view| sheet_link_for_caller(web_state, page.caller, &view.case));
    let serial_field = html! { div.row {
        label.grows { "Its serial number" input name="text" maxlength="100" autocomplete="off" autocapitalize="characters" required; }
        button.btn { "I have seen it off" }
    } };
    html! { div.under.side {
        @if let Some(power) = &plan.power { div.card { h3 { "From here" }
            p.dim.fill { @match &power.off.refusal {
                Some(why) => { "pitlane cannot switch it off: " (messages::format_phrase(page.now, &why.without_full_stop())) "." }
                None => {
                    @if power.state == Some(OnOff::On) { "Its BMC answers with the right serial number: the power is on. " }
                    "The button cuts the power at once. Then pitlane asks you about the guests."
                }
            } }
            (render_power_form(&page.forms, plan, OnOff::Off, "btn main wide"))
        } }
        div.card { h3 { @if plan.power.is_some() { "Or at the server" } @else { "At the server" } }
            p.dim.fill {
                @if let Some(place) = place.filter(|place| !place.is_empty()) { (place) ". " }
                "Switch it off and read its label"
                @if let Some(address) = &sheet { ", or " a href=(address) { "send the job sheet" } " to somebody there" } "."
            }
            (page.forms.render_confirmation_form(serial_field))
        }
    } }
}

fn render_offer(page: &OutagePage<'_>, offer: &RecoveryOffer) -> Html {
    html! {
        p {
            b { (messages::format_phrase(page.now, &offer.data_loss)) }
            @if let Some(at) = offer.last_back_at { " The last guest runs at about " (formatting::render_time(page.now, at)) "." }
        }
        @for warning in &offer.warnings { p { b { (messages::format_phrase(page.now, warning)) } } }
        @if let Some(first) = &offer.first_approver { p { (first) " has approved this plan. A second person has to approve it, too." } }
        p { small { "Plan " code.whole { (offer.hash.short_form()) } } }
        (render_who_must_act(page.caller, AccessRight::Approve))
    }
}

fn render_approve_form(page: &OutagePage<'_>, offer: &RecoveryOffer) -> Html {
    let label = match offer.guests.len() - count_offered_stopped_guests(page, offer) {
        0 => "Move the stopped guests".to_owned(),
        1 => "Bring this guest back".to_owned(),
        count => format!("Bring these {count} guests back"),
    };
    let fields =
        html! { input type="hidden" name="plan" value=(offer.hash.as_str()); button.btn.main.wide { (label) } };
    let is_first_person = offer.first_approver.as_ref() == Some(&page.caller.name);
    html! { @if page.caller.role.has_right(AccessRight::Approve) && !is_first_person { (render_form_with_idempotency_key(&format!("{}/approve", page.forms.path), fields)) } }
}

pub(super) fn render_work_in_progress(page: &OutagePage<'_>) -> Html {
    let is_in_progress =
        |line: &&GuestRestoreView| line.execution.as_ref().is_some_and(GuestExecutionView::is_in_progress);
    let lines: Vec<_> = page.open_guests().filter(is_in_progress).collect();
    let end =
        lines.iter().map(|line| line.back_at).collect::<Option<Vec<_>>>().and_then(|times| times.into_iter().max());
    let of_ha: Vec<_> = page.open_guests().filter(|line| line.state == GuestRestoreState::LeftToHa).collect();
    html! { p {
        @if !lines.is_empty() {
            "pitlane is bringing " (list_names(lines.iter().copied())) " back"
            @if let Some(end) = end { ", until about " (formatting::render_time(page.now, end)) } ". "
            @if lines.iter().any(|line| super::guests::is_later_than_promised(line, page.plan)) { "That is later than promised. " }
        }
        @if !of_ha.is_empty() { "HA starts " (list_names(of_ha.iter().copied())) "." }
    } }
}

/// A step that this outage does not need is left out, so that none is shown as done although nobody did it.
pub(super) fn render_step_strip(page: &OutagePage<'_>, step: RecoveryStage<'_>) -> Html {
    let plan = page.plan;
    let now = page.now;
    let proof = plan.witnesses.iter().find(|source| source.proves);
    let given = page.approval.given.last();
    let has_offered = plan.lines.iter().any(|line| matches!(line.execution, Some(GuestExecutionView::Offered)));
    let is_restoring = match step {
        RecoveryStage::Stuck | RecoveryStage::Stalled | RecoveryStage::Wait | RecoveryStage::AwaitBoot => true,
        RecoveryStage::Blocked(_) => given.is_some(),
        RecoveryStage::ConfirmPowerOff | RecoveryStage::Approve(_) | RecoveryStage::Failback => false,
    };
    let progress =
        html! { "Guests come back " small { (page.plan.count_guests_back()) " of " (plan.guests_that_ran().count()) } };
    html! { ol.five {
        li.no { "Failed " @if let Some(since) = plan.since { small { (formatting::render_time(now, since)) } } }
        @if matches!(step, RecoveryStage::ConfirmPowerOff) { li.here.you aria-current="step" { "Confirm it is off " small { "now" } } }
        @else if let Some(proof) = proof { li.past { "Confirm it is off " small { "by " (proof.witness) } } }
        @if matches!(step, RecoveryStage::Approve(_)) { li.here.you aria-current="step" { "Approve the plan " small { "now" } } }
        @else if let Some(given) = given { li.past { "Approve the plan " small {
            (formatting::render_time(now, given.at)) ", by " (given.by) @if let Some(second) = &given.second { " and " (second) }
        } } }
        @else if has_offered { li { "Approve the plan" } }
        @if matches!(step, RecoveryStage::Failback) {
            li.past { (progress) }
            li.here aria-current="step" { @if plan.offline { "Repair " (plan.node) } @else { "Failback" } " " small { "now" } }
        } @else {
            @if matches!(step, RecoveryStage::Stuck) { li.here.you aria-current="step" {
                (plan.count_guests_back()) " of " (plan.guests_that_ran().count()) " guests back "
                small { "waits for a person" @if let Some(since) = stuck::find_start_of_wait(page) { " since " (formatting::render_time(now, since)) } }
            } }
            @else if is_restoring { li.here aria-current="step" { (progress) } } @else { li { "Guests come back" } }
            li { "Repair " (plan.node) }
        }
    } }
}
