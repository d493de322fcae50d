//! The page around the contents: where one is, how pitlane stands, and the switch that stops it.

use maud::{DOCTYPE, Markup, PreEscaped, html};
use pitlane_model::access::Right;
use pitlane_model::plain::deceives;
use pitlane_model::rules::Mode;
use pitlane_model::shown::Shown;
use pitlane_model::time::Time;
use pitlane_ports::random_hex;

use super::marks::{Mark, logo};
use super::when;
use super::words::short;
use crate::Shared;
use crate::auth::Who;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tab {
    Overview,
    Cases,
    Reports,
    Rounds,
    Recovery,
    News,
    None,
}

pub struct Page<'a> {
    pub title: &'a str,
    pub tab: Tab,
    /// Names the set of forms on the page: when it changes, live.js has the page loaded anew. `None`: the page stays as it is.
    pub shape: Option<String>,
}

/// A page of one cluster, for somebody who is logged in.
pub fn page(shared: &Shared, who: &Who, page: &Page<'_>, main: Markup) -> Markup {
    let (base, now) = (shared.base(), shared.clock.now());
    let shown = shared.shown.borrow().clone();
    let tab = |tab: Tab, to: &str, name: &str| {
        html! { a href={ (base) (to) } aria-current=[(page.tab == tab).then_some("page")] { (name) } }
    };
    let body = html! {
        a.skip href="#main" { "Skip to the content" }
        header.top { div {
            a.logo href={ (base) "/" } { (logo()) "pitlane" }
            nav aria-label="Main" {
                (tab(Tab::Overview, "/", "Overview")) (tab(Tab::Cases, "/cases", "Cases")) (tab(Tab::Reports, "/reports", "Reports"))
                @if shared.rules.recovery.enabled { (tab(Tab::Recovery, "/recovery", "Recovery")) }
                @if shared.rules.rounds.allowed { (tab(Tab::Rounds, "/rounds", "Rounds")) }
                @if shared.status_page.settings.borrow().is_some() { (tab(Tab::News, "/news", "Status page")) }
            }
            div.gauge data-live="gauge" { (gauge(shared, &shown, now)) @if page.tab != Tab::News { (super::news::due(shared, now)) } }
            @if who.role.may(Right::Operate) && shown.state.paused.is_none() { (pause(&base)) }
        } }
        p.stale role="status" { "pitlane does not answer. What you see may be old." }
        main #main { (main) }
        p.news role="status" hidden { a.btn.main href="" { "There is news. Show it" } }
        footer.foot {
            span { "Times are " (when::zone(now)) }
            span { (who.name) ", may " (who.role.name()) }
            form method="post" action={ (base) "/logout" } { button.link { "Log out" } }
            span { "pitlane " (env!("CARGO_PKG_VERSION")) }
        }
    };
    let title = match cluster(shared, &shown) {
        Some(name) => format!("{} · {name}", page.title),
        None => page.title.to_owned(),
    };
    document(&base, &title, page.shape.as_deref(), body)
}

/// As the configuration or the cluster itself calls it.
fn cluster(shared: &Shared, shown: &Shown) -> Option<String> {
    let seen = shown.observed.pve.first.any_age();
    let seen = seen.or(shown.last_seen.as_ref().map(|last| &last.cluster));
    let own = || seen?.cluster.as_ref().map(|name| short(name, 40));
    shared.cluster.as_ref().map(ToString::to_string).or_else(own)
}

/// A page without anybody who is logged in: the login, a refusal.
pub fn bare(base: &str, title: &str, main: Markup) -> Markup {
    document(base, title, None, html! { main #main.tiny { (main) } })
}

/// A technician's sheet. `shape`: empty for a page that does not change.
pub fn sheet(shared: &Shared, title: &str, shape: &str, main: Markup) -> Markup {
    let phone = shared.jobs.phone.as_deref();
    let call = |class: &str| html! { @if let Some(phone) = phone { a class=(class) href={ "tel:" (digits(phone)) } { "Call the operator" } } };
    let body = html! {
        header.top { div.narrow.sheet { span.logo { (logo()) (title) } (call("btn")) } }
        main #main.narrow.sheet { (main) }
        p.news role="status" hidden { a.btn.main href="" { "There is news. Show it" } }
        footer.foot.narrow.sheet { span { "This sheet is for you alone. It ends when the job is closed." }
            span { "Times are " (when::zone(shared.clock.now())) }
            @if let Some(phone) = phone { span { "Operator: " (phone) } } }
    };
    document(&shared.base(), title, (!shape.is_empty()).then_some(shape), body)
}

/// As a telephone dials it.
pub fn digits(phone: &str) -> String {
    phone.chars().filter(|c| c.is_ascii_digit() || *c == '+').collect()
}

/// A page of the whole fleet.
pub fn of_the_fleet(title: &str, who: &Who, shape: &str, main: Markup) -> Markup {
    let body = html! {
        header.top { div { a.logo href="/" { (logo()) "pitlane" } } }
        p.stale role="status" { "pitlane does not answer. What you see may be old." }
        main #main { (main) }
        footer.foot {
            span { (who.name) ", may " (who.role.name()) }
            form method="post" action="/logout" { button.link { "Log out" } }
            span { "pitlane " (env!("CARGO_PKG_VERSION")) }
        }
    };
    document("", title, Some(shape), body)
}

fn document(base: &str, title: &str, shape: Option<&str>, body: Markup) -> Markup {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width,initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " · pitlane" }
                link rel="stylesheet" href={ (base) "/style.css" };
                @if shape.is_some() { script src={ (base) "/live.js" } defer {} }
            }
            body data-shape=[shape] { (body) }
        }
    };
    // Whoever wrote a text, it does not turn the direction of reading for what stands beside it.
    let deceives = |c: char| c != '\n' && deceives(c);
    PreEscaped(page.into_string().replace(deceives, " "))
}

fn gauge(shared: &Shared, shown: &Shown, now: Time) -> Markup {
    let mode = match shared.rules.mode {
        Mode::Observe => "touches nothing",
        Mode::Approve => "asks first",
        Mode::Act => "acts by itself",
    };
    let sight = |mark: Mark, words: Markup| html! { span class=(mark.class()) { (mark.icon()) " " (words) } };
    html! {
        @if let Some(name) = cluster(shared, shown) { span { "Cluster " b { (name) } } }
        span { "Mode " b { (shared.rules.mode) } ": " (mode) }
        @if let Some(pause) = &shown.state.paused { (sight(Mark::Paused, html! { b { "Paused" } ", " (when::since(now, pause.at)) })) }
        @else if shown.led_by.is_some() { (sight(Mark::Quiet, html! { b { "Another instance" } " looks after it" })) }
        @else if shown.turn_at == Time::MIN { (sight(Mark::Quiet, html! { b { "Looks for the first time" } })) }
        @else if shown.blind().is_some() { (sight(Mark::Blind, html! { b { "Cannot see the cluster" } })) }
        @else if !shown.ready(now) { (sight(Mark::Blind, html! { b { "Looked last" } " " (when::ago(now, shown.turn_at)) })) }
        @else { (sight(Mark::Good, html! { b { "Sees the cluster" } ", looked " (when::ago(now, shown.turn_at)) })) }
    }
}

fn pause(base: &str) -> Markup {
    html! {
        details.kill {
            summary.btn { "Pause pitlane" }
            form.card method="post" action={ (base) "/pause" } {
                input type="hidden" name="key" value=(random_hex::<16>());
                p { "It finishes the step it is at, and begins nothing new. What it holds stays held." }
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.danger.wide { "Pause pitlane now" }
            }
        }
    }
}
