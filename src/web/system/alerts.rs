//! The page of `pitlane alerts`: what fails now, alerts that match no node or policy, and unreadable deliveries.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::views::{ServiceStatus, UnreadableDeliveries};
use pitlane_model::fault::Fault;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;

use super::{ALERTS_PAGE, render_system_page};
use crate::WebState;
use crate::api::build_status;
use crate::console::login::ConsoleUser;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::{formatting, words};

const FAULTS_SHOWN: usize = 200;
const DELIVERIES_SHOWN: usize = 20;
/// The lines and characters shown of an unreadable delivery; enough to identify its sender.
const DELIVERY_LINES_SHOWN: usize = 12;
const DELIVERY_LINE_CHARS: usize = 120;

pub(super) async fn show_alerts_page(State(web_state): State<WebState>, ConsoleUser(caller): ConsoleUser) -> Html {
    let status = build_status(&web_state, &caller).await;
    let base = web_state.base_path();
    let unreadable = web_state.archive.list_unreadable_deliveries(DELIVERIES_SHOWN).await;
    let reported = super::webhook_alerts::render_webhook_alerts(&web_state, &caller).await;
    let firing: Vec<&Fault> = status.faults.iter().filter(|fault| fault.is_firing()).collect();
    let main = html! {
        (render_alerts_banner(&status, firing.len()))
        section.card { @if !firing.is_empty() {
            h2 { "What fails now" }
            ul.list { @for fault in firing.iter().take(FAULTS_SHOWN) { li.head {
                a href={ (base) "/nodes/" (fault.key.node) } { b { (words::to_sentence(&fault.key.describe_with_place(&fault.place), 200)) } }
                small { "policy " (fault.policy) @if let Some(since) = fault.firing_since(status.now) { ", since " (formatting::render_time_and_age(status.now, since)) } }
            } } }
            @if firing.len() > FAULTS_SHOWN { p.dim { "And " (firing.len() - FAULTS_SHOWN) " more." } }
        } }
        section.card { @if !status.unplaced.is_empty() {
            h2 { "Alerts that lead nowhere" }
            ul.list { @for alert in &status.unplaced { li { p { (words::to_sentence(&alert.to_string(), 600)) "." } } } }
            @if status.unplaced_more > 0 { p.dim { "And " (status.unplaced_more) " more like these." } }
        } }
        (reported)
        section.card #unreadable {
            h2 { "Deliveries that could not be read" }
            @match &unreadable {
                Ok(deliveries) => { (render_unreadable_deliveries(deliveries, status.now)) }
                Err(why) => { p { (StatusMark::Unknown.render_inline("Not known")) ": " (why.message()) "." } }
            }
        }
    };
    render_system_page(&web_state, &caller, &ALERTS_PAGE, main)
}

/// Says that all is well only if the list of alerts is fresh and complete.
fn render_alerts_banner(status: &ServiceStatus, firing: usize) -> Html {
    let mut doubts = status.alerts_unseen.clone();
    doubts.extend(status.led_by.iter().map(|holder| format!("instance {holder} manages the cluster; ask it")));
    doubts.extend(status.failing.iter().map(|why| format!("what is shown may be old: {why}")));
    if !status.turns {
        doubts.push("what is shown may be old: pitlane has not polled the cluster lately".to_owned());
    }
    let unplaced = status.unplaced.len() + status.unplaced_more;
    let (mark, title) = match (firing, unplaced) {
        _ if !doubts.is_empty() => (StatusMark::Unknown, "Not all alerts are known".to_owned()),
        (0, 0) if status.lacks_alert_source => (StatusMark::Unknown, "The hardware is not watched".to_owned()),
        (0, 0) if !status.watch_warnings.is_empty() => (StatusMark::Unknown, "Not all hardware is watched".to_owned()),
        (0, 0) => (StatusMark::Good, "No hardware faults".to_owned()),
        (0, 1) => (StatusMark::Warning, "1 alert leads nowhere".to_owned()),
        (0, _) => (StatusMark::Warning, format!("{unplaced} alerts lead nowhere")),
        (1, _) => (StatusMark::Warning, "1 part fails".to_owned()),
        _ => (StatusMark::Warning, format!("{} fail", format_count(firing, "part"))),
    };
    html! { section class={ "call " (mark.css_class()) @if mark == StatusMark::Good { " calm" } } {
        (mark.render_icon())
        div { h1 { (title) }
            @for doubt in &doubts { p { (words::to_sentence(doubt, 600)) "." } }
            @for warning in &status.watch_warnings { p { (messages::format_sentence(warning, None, status.now)) "." } }
        }
    } }
}

fn render_unreadable_deliveries(deliveries: &UnreadableDeliveries, now: Time) -> Html {
    let beginning = |text: &str| {
        let lines = text.lines().take(DELIVERY_LINES_SHOWN).map(|line| words::truncate_line(line, DELIVERY_LINE_CHARS));
        lines.collect::<Vec<_>>().join("\n")
    };
    html! {
        @if deliveries.count == 0 { p.dim { "There are none." } } @else {
            p { (deliveries.count) " kept, the newest first. Check the receiver of whoever sent them." }
            ul.list { @for delivery in &deliveries.newest { li { details.fold {
                summary.whole { (words::to_sentence(&delivery.why, 300)) " " small { (formatting::render_time(now, delivery.at)) ", " (delivery.size) " bytes" } }
                pre tabindex="0" { (beginning(&delivery.beginning)) }
            } } } }
        }
    }
}
