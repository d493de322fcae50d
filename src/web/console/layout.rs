//! The layout around every page: navigation, pitlane's own status, and the pause button.

use maud::{DOCTYPE, Html, html};
use pitlane_model::roles::AccessRight;
use pitlane_model::rules::AutomationMode;
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::formatting;
use super::marks::{StatusMark, render_logo};
use super::words::truncate_line;
use crate::WebState;
use crate::auth::Caller;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NavTab {
    Overview,
    Cases,
    Reports,
    Rounds,
    Recovery,
    StatusPage,
    System,
    Demo,
    None,
}

pub(crate) struct PageMeta<'a> {
    pub title: &'a str,
    pub tab: NavTab,
}

/// What live.js does for a page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PageScript {
    /// It keeps the page current, and sends its forms.
    Live,
    /// It only sends the forms.
    Still,
    None,
}

/// Renders a page of one cluster for a logged-in user. The browser asks for it again every five seconds.
pub(crate) fn render_page(web_state: &WebState, caller: &Caller, page: &PageMeta<'_>, main: Html) -> Html {
    render_cluster_page(web_state, caller, page, PageScript::Live, main)
}

/// Like [`render_page`], for a page that is not asked for again, because it does not change or is costly to make.
pub(crate) fn render_still_page(web_state: &WebState, caller: &Caller, page: &PageMeta<'_>, main: Html) -> Html {
    render_cluster_page(web_state, caller, page, PageScript::Still, main)
}

fn render_cluster_page(
    web_state: &WebState,
    caller: &Caller,
    page: &PageMeta<'_>,
    script: PageScript,
    main: Html,
) -> Html {
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let snapshot = web_state.last_turn.borrow().clone();
    let tab = |tab: NavTab, to: &str, name: &str| {
        html! { a href={ (base) (to) } aria-current=[(page.tab == tab).then_some("page")] { (name) } }
    };
    let navigation = html! { nav aria-label="Main" {
        (tab(NavTab::Overview, "/", "Overview")) (tab(NavTab::Cases, "/cases", "Cases")) (tab(NavTab::Reports, "/reports", "Reports"))
        @if web_state.rules.recovery.enabled { (tab(NavTab::Recovery, "/recovery", "Recovery")) }
        @if web_state.rules.rounds.allowed { (tab(NavTab::Rounds, "/rounds", "Rolling updates")) }
        @if web_state.status_page.settings.borrow().is_some() { (tab(NavTab::StatusPage, "/news", "Status page")) }
        (tab(NavTab::System, "/alerts", "System"))
        @if web_state.demo.is_some() { (tab(NavTab::Demo, "/demo", "Demo")) }
    } };
    let mut states = vec![describe_service_state(&snapshot, now)];
    if page.tab != NavTab::StatusPage {
        states.extend(crate::status_page::pages::describe_update_reminder(web_state, now));
    }
    let mode = render_mode(web_state.rules.mode);
    // Phones hide what has the class `m`, so that the head stays on one line. The menu repeats it.
    let body = html! {
        a.skip href="#main" { "Skip to the content" }
        header.top { div {
            a.logo href={ (base) "/" } { (render_logo()) span { "pitlane" } }
            (navigation)
            div.gauge {
                @if let Some(name) = cluster_display_name(web_state, &snapshot) { span { span.m { "Cluster " } b { (name) } } }
                span.m { (mode) }
                @for (mark, words) in &states {
                    span class={ (mark.css_class()) @if *mark == StatusMark::Good { " m" } } { (mark.render_icon()) span.m { " " (words) } }
                }
            }
            details.menu { summary.btn { "Menu" } div.card {
                (navigation)
                p { small { (mode) @for (_, words) in &states { br; (words) } } }
            } }
            @if caller.role.has_right(AccessRight::Operate) { (render_pause_button(&base)) }
        } }
        (render_stale_note())
        (render_place_for_kept_forms())
        main #main { (main) }
        footer.foot {
            span { "Times are " (formatting::format_local_time_zone(now)) }
            span { (caller.name) ", role " (caller.role.name()) }
            a href={ (base) "/sessions" } { "Sessions" }
            form method="post" action={ (base) "/logout" } { button.link { "Sign out" } }
            span { "pitlane " (env!("CARGO_PKG_VERSION")) }
        }
    };
    let title = match cluster_display_name(web_state, &snapshot) {
        Some(name) => format!("{} · {name}", page.title),
        None => page.title.to_owned(),
    };
    render_html_document(&base, &title, script, body)
}

fn render_stale_note() -> Html {
    html! { p.stale role="status" { "pitlane does not answer, or you are signed out. What you see may be old." } }
}

/// live.js moves a form here if the person has typed into it and the page has it no more.
fn render_place_for_kept_forms() -> Html {
    html! {
        aside.card.screen #kept aria-label="Not sent" { div.head {
            b { "The form below has left the page, and was not sent. Copy what you still need." }
            button.btn type="button" data-discard { "Discard it" }
        } }
        template #unanswered { (render_reply(&html! {
            p { "No answer came from pitlane. Check the network, and that you are still signed in. Then send it again; it counts only once." }
        })) }
    }
}

/// What the service says to a form, for the top of that form. The focus brings it into sight.
pub(crate) fn render_reply(text: &Html) -> Html {
    html! { div.reply role="alert" tabindex="-1" autofocus { (text) } }
}

/// The cluster's name from the configuration, or else as Proxmox reports it.
fn cluster_display_name(web_state: &WebState, snapshot: &TurnSnapshot) -> Option<String> {
    let seen = snapshot.observed.pve.first.last_value();
    let seen = seen.or(snapshot.last_seen.as_ref().map(|last| &last.cluster));
    let own = || seen?.cluster.as_ref().map(|name| truncate_line(name, 40));
    web_state.cluster.as_ref().map(ToString::to_string).or_else(own)
}

/// Renders a page without navigation, such as the login or an error page.
pub(crate) fn render_page_without_navigation(base_path: &str, title: &str, main: Html) -> Html {
    render_html_document(base_path, title, PageScript::None, html! { main #main.tiny { (main) } })
}

/// Renders the layout of a technician's job sheet.
pub(crate) fn render_sheet_layout(web_state: &WebState, title: &str, main: Html) -> Html {
    let phone = web_state.jobs.phone.as_deref();
    let call = |class: &str| html! { @if let Some(phone) = phone { a class=(class) href={ "tel:" (dialable_number(phone)) } { "Call the operator" } } };
    let body = html! {
        header.top { div.narrow.sheet { span.logo { (render_logo()) (title) } (call("btn")) } }
        (render_place_for_kept_forms())
        main #main.narrow.sheet { (main) }
        footer.foot.narrow.sheet { span { "This sheet is for you alone. It ends when the job is closed." }
            span { "Times are " (formatting::format_local_time_zone(web_state.clock.now())) }
            @if let Some(phone) = phone { span { "Operator: " (phone) } } }
    };
    render_html_document(&web_state.base_path(), title, PageScript::Live, body)
}

/// Reduces a phone number to the characters for a `tel:` link.
pub(crate) fn dialable_number(phone: &str) -> String {
    phone.chars().filter(|c| c.is_ascii_digit() || *c == '+').collect()
}

pub(crate) fn render_fleet_layout(base: &str, title: &str, caller: &Caller, main: Html) -> Html {
    let body = html! {
        header.top { div { a.logo href={ (base) "/" } { (render_logo()) "pitlane" } } }
        (render_stale_note())
        (render_place_for_kept_forms())
        main #main { (main) }
        footer.foot {
            span { (caller.name) ", role " (caller.role.name()) }
            a href={ (base) "/sessions" } { "Sessions" }
            form method="post" action={ (base) "/logout" } { button.link { "Sign out" } }
            span { "pitlane " (env!("CARGO_PKG_VERSION")) }
        }
    };
    render_html_document(base, title, PageScript::Live, body)
}

fn render_html_document(base_path: &str, title: &str, script: PageScript, body: Html) -> Html {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width,initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " · pitlane" }
                link rel="stylesheet" href={ (base_path) "/style.css" };
                @if script != PageScript::None { script src={ (base_path) "/live.js" } defer {} }
            }
            body data-still[script == PageScript::Still] { (body) }
        }
    };
    // Replace invisible and bidirectional control characters, so that untrusted text cannot reorder the text around it.
    let deceives = |c: char| c != '\n' && is_deceptive_char(c);
    Html::from_already_escaped(page.into_string().replace(deceives, " "))
}

fn render_mode(mode: AutomationMode) -> Html {
    let meaning = match mode {
        AutomationMode::Observe => "changes nothing",
        AutomationMode::Approve => "asks first",
        AutomationMode::Act => "acts by itself",
    };
    html! { "Mode " b { (mode) } ": " (meaning) }
}

fn describe_service_state(snapshot: &TurnSnapshot, now: Time) -> (StatusMark, Html) {
    let looked = || formatting::format_time_ago(now, snapshot.turn_at);
    if snapshot.display.assessment.lost_quorum.is_some() {
        (StatusMark::Stop, html! { b { "No quorum" } })
    } else if let Some(pause) = &snapshot.state.paused {
        (StatusMark::Paused, html! { b { "Paused" } ", " (formatting::render_time_and_age(now, pause.at)) })
    } else if snapshot.led_by.is_some() {
        (StatusMark::Idle, html! { b { "Another instance" } " manages the cluster" })
    } else if snapshot.turn_at == Time::MIN {
        (StatusMark::Idle, html! { b { "First poll is running" } })
    } else if snapshot.state.stop_in_force().is_some() && snapshot.is_loop_alive(now) {
        (StatusMark::Idle, html! { b { "Cluster stop" } ", polled " (looked()) })
    } else if snapshot.unexpected_read_error().is_some() {
        (StatusMark::Unknown, html! { b { "Cannot read the cluster" } })
    } else if !snapshot.is_loop_alive(now) {
        (StatusMark::Unknown, html! { b { "Last poll" } " " (looked()) })
    } else {
        (StatusMark::Good, html! { b { "Connected" } ", polled " (looked()) })
    }
}

fn render_pause_button(base_path: &str) -> Html {
    html! {
        details.kill {
            summary.btn { span { "Pause" span.m { " pitlane" } } }
            form.card method="post" action={ (base_path) "/pause" } {
                p { "It finishes the current step, and starts nothing new. It undoes no changes either, so HA goes on emptying a node that is in maintenance." }
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.danger.wide { "Pause pitlane now" }
            }
        }
    }
}
