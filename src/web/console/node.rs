//! May this node leave now, yes or no, and why? With what would be done, and the form that asks for it.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::case::{Case, Phase};
use pitlane_model::jobs::Machine;
use pitlane_model::recovery::{Card, LastBackup};
use pitlane_model::shown::{Judged, LastVerdict, May, NodeLine, Shown};
use pitlane_model::time::Time;
use pitlane_model::verdict::{Answer, Check, Verdict};
use pitlane_model::wait::Wait;
use pitlane_model::words::{count, list};
use pitlane_ports::random_hex;
use serde::Deserialize;

use super::frame::{Page, Tab, page};
use super::login::Visitor;
use super::marks::Mark;
use super::{paused, plan, refused, tiles, when, words};
use crate::Shared;
use crate::api::judge;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::{Path, Query};

/// Cases that are read for the node's story.
const CASES_READ: usize = 200;
const VISITS_SHOWN: usize = 8;

#[derive(Deserialize)]
pub struct Which {
    node: String,
}

/// The address from before there were pages of nodes.
pub async fn verdict(state: State<Shared>, who: Visitor, Query(which): Query<Which>) -> Response {
    node(state, who, Path(which.node)).await
}

pub async fn node(State(shared): State<Shared>, Visitor(who): Visitor, Path(name): Path<String>) -> Response {
    let judged = match judge(&shared, &name).await {
        Ok(judged) => judged,
        Err(refusal @ Refusal::Malformed(_)) => return no_such_node(&shared, &who, &name, &refusal),
        Err(refusal) => return refused::within(&shared, &who, &refusal),
    };
    match shown(&shared, &who, &judged).await {
        Ok(markup) => markup.into_response(),
        Err(refusal) => refused::within(&shared, &who, &refusal),
    }
}

async fn shown(shared: &Shared, who: &Who, judged: &Judged) -> Result<Markup, Refusal> {
    let (last, now, base) = (shared.shown.borrow().clone(), shared.clock.now(), shared.base());
    let Verdict { node, checks, cards, .. } = &judged.verdict;
    let line = last.nodes(|_| None).into_iter().find(|line| &line.name == node);
    let visits = shared.archive.cases(CASES_READ).await?;
    let visits: Vec<&Case> = visits.iter().filter(|case| &case.node == node).take(VISITS_SHOWN).collect();
    // What would speak against taking out a node that is out means nothing.
    let out = last.state.cases.iter().find(|case| &case.node == node && case.holds_the_node());
    let main = html! {
        p { a href={ (base) "/" } { "Overview" } " " span.dim { "/ " (node) } }
        @match (out, paused::banner(&base, who, &last, now)) {
            (Some(case), _) => (is_out(&base, case, now)),
            (None, Some(banner)) => (banner),
            (None, None) => (answer(&base, who, judged, line.as_ref(), now)),
        }
        div.cols {
            div {
                @if out.is_none() { (against(&base, judged, &last, now)) }
                section.card { (folded(checks)) @if !cards.is_empty() { (recovery(node.as_str(), cards, now)) } }
            }
            div {
                @if let Some(line) = &line { (facts(line, shared.jobs.machines.get(node), now)) }
                @if !visits.is_empty() { section.card { h2 { "Its cases" } ul.list { @for case in &visits { li {
                    b { a href={ (base) "/cases/" (case.id) } { (words::sentence(&words::subject(case), 200)) } } br;
                    small { @match &case.phase {
                        Phase::Closed { at, ending, .. } => { (when::day(now, *at)) ", " (words::short(&ending.to_string(), 120)) }
                        _ => { "open since " (when::since(now, case.opened_at)) }
                    } }
                } } } } }
            }
        }
    };
    let title = if out.is_some() { format!("{node} may not leave") } else { format!("May {node} leave?") };
    Ok(page(shared, who, &Page { title: &title, tab: Tab::None, shape: None }, main))
}

fn is_out(base: &str, case: &Case, now: Time) -> Markup {
    let disk = case.in_place.is_some();
    let text = match case.phase {
        _ if disk => "A disk is being changed",
        Phase::HandedOver { .. } | Phase::Proving { .. } if case.work.is_some() => "A round works on it",
        Phase::Draining { .. } => "Its guests are leaving",
        Phase::HandedOver { .. } => "The technician has it",
        Phase::Proving { .. } => "Its repair is watched",
        Phase::GivingBack { .. } => "Everything goes back",
        _ => "It died with guests aboard",
    };
    html! {
        section.call.pit {
            (Mark::Work.icon())
            div { h1 { (case.node) @match case.phase {
                _ if disk => " works on",
                Phase::Draining { .. } => " is leaving",
                Phase::GivingBack { .. } => " comes back",
                _ => " is out",
            } } p { (text) ", since " (when::since(now, case.phase.since())) "." } }
            div.row { a.btn href={ (base) "/cases/" (case.id) } { "Look at its case" } }
        }
    }
}

/// What is in the way; or, if nothing is, what has to be known and what would be done.
fn against(base: &str, judged: &Judged, last: &Shown, now: Time) -> Markup {
    let verdict = &judged.verdict;
    let cluster = last.observed.pve.first.any_age();
    html! {
        (reasons(base, verdict, last, now))
        @if May::of(verdict) == May::Yes {
            (plan::warnings(&verdict.node, verdict.warnings(), last, now))
            @if let Some(found) = &judged.plan { section.card { (plan::plan(found, cluster)) } }
        }
        @if let Some(disks) = &judged.in_place {
            section.card { h2 { "Its case serves disks in place" }
                p { "While the node works on, " @if disks.verdict.clear() { "they may be taken out now." } @else { "they may not be taken out now." } } }
            (reasons(base, &disks.verdict, last, now))
        }
    }
}

fn answer(base: &str, who: &Who, judged: &Judged, line: Option<&NodeLine>, now: Time) -> Markup {
    let verdict = &judged.verdict;
    let may = May::of(verdict);
    let (mark, word) = tiles::answer(may);
    let first = LastVerdict::from(verdict).why;
    html! {
        section class={ "card answer " (mark.class()) } { div.cols {
            section {
                h1 { "May " (verdict.node) " leave now? " b { (mark.icon()) (word) } }
                p {
                    @match may {
                        May::Yes => { @if let Some(forecast) = judged.plan.as_ref().and_then(|plan| plan.forecast.as_ref()) { "It takes about " (when::rough(forecast.secs)) ". " } }
                        May::Unseen => "So it may not. pitlane touches nothing that it cannot see. ",
                        May::No | May::NotNow => { (words::told(&first, None, now)) ". " }
                    }
                    "Judged at " (when::second(now, verdict.at)) ". " a href={ (base) "/nodes/" (verdict.node) } { "Look again now" }
                }
            }
            @if who.role.may(Right::Operate) && line.is_none_or(|line| line.case.is_none()) {
                form method="post" action={ (base) "/drain" } {
                    input type="hidden" name="key" value=(random_hex::<16>());
                    input type="hidden" name="node" value=(verdict.node);
                    label { "Why should it leave? " small.dim { "The technician reads it, too." } input name="text" required maxlength="400"; }
                    details.fold { summary { "At a later date" } (super::date::fields(false, now)) }
                    @if may == May::Yes { button.btn.main.wide { "Ask for a plan to empty " (verdict.node) } }
                    @else { button.btn.wide { "Ask me when " (verdict.node) " may leave" } }
                    p { small { "A case opens. Nothing moves before its plan is approved." } }
                }
            }
            @else if let Some(case) = line.and_then(|line| line.case) {
                section { a.btn.main.wide href={ (base) "/cases/" (case) } { "Look at its case" } }
            }
        } }
    }
}

/// What blocks first, then what cannot be seen. While another node is out, that is the one cause, and the rest may pass with it.
fn reasons(base: &str, verdict: &Verdict, last: &Shown, now: Time) -> Markup {
    let unseen = |wait: &Wait| matches!(wait, Wait::CannotSee { .. });
    let (out, mut others): (Vec<Wait>, Vec<Wait>) = verdict
        .reasons()
        .into_iter()
        .partition(|wait| matches!(wait, Wait::NodesOut { .. } | Wait::DomainOut { .. }));
    others.sort_by_key(unseen);
    let cluster = last.observed.pve.first.any_age();
    let one = |mark: Mark, wait: &Wait| {
        html! { li class=(mark.class()) { (mark.icon()) div { b { (words::told(&wait.to_string(), cluster, now)) } p { (words::remedy(wait, None)) } } } }
    };
    let rest = html! { ul.list.why { @for wait in &others { (one(if unseen(wait) { Mark::Blind } else { Mark::Stop }, wait)) } } };
    html! {
        @if !out.is_empty() {
            section.card { h2 { "What is in the way" }
                ul.list.why { @for wait in &out { (another_is_out(base, wait, last)) } }
                @if !others.is_empty() {
                    details.fold { summary { (count(others.len(), "other reason")) ", which may pass with it" } (rest) }
                }
            }
        } @else if !others.is_empty() { section.card { h2 { "What is in the way" } (rest) } }
    }
}

fn another_is_out(base: &str, wait: &Wait, last: &Shown) -> Markup {
    let (names, why) = match wait {
        Wait::NodesOut { out, max } => {
            (out.clone(), format!("At most {} may be out at once.", count(*max as usize, "node")))
        }
        Wait::DomainOut { out, domain } => {
            (vec![out.clone()], format!("Both belong to {domain}, where one may be out at a time."))
        }
        other => (Vec::new(), other.to_string()),
    };
    let case = last.state.cases.iter().find(|case| names.contains(&case.node));
    html! {
        li.idle { (Mark::Quiet.icon()) div {
            b { (list(&names)) @if names.len() == 1 { " is out" } @else { " are out" } }
            p { (why) @if let Some(case) = case { " " a href={ (base) "/cases/" (case.id) } { "Watch its case" } } }
        } }
    }
}

/// The checks that have nothing against it, and the whole table.
pub fn folded(checks: &[Check]) -> Markup {
    let of = |answer: Answer| checks.iter().filter(|check| check.answer == answer).count();
    let others = [
        (of(Answer::Warn), "with a warning"),
        (of(Answer::Block), "against it"),
        (of(Answer::Unknown), "not seen"),
        (of(Answer::NotApplicable), "do not apply"),
    ];
    html! {
        details.fold {
            summary { (count(of(Answer::Pass), "check")) " good" @for (n, words) in others { @if n > 0 { ", " (n) " " (words) } } }
            table.stack {
                thead { tr { th scope="col" { "Check" } th scope="col" { "What was seen" } th scope="col" { "Age" } } }
                tbody { @for check in checks {
                    @let mark = mark(check.answer);
                    tr { th scope="row" { (mark.say(&check.name.to_string())) }
                        td { (check.reading) } td { small { @if let Some(age) = check.age { (age) } } } }
                } }
            }
        }
    }
}

fn mark(answer: Answer) -> Mark {
    match answer {
        Answer::Pass => Mark::Good,
        Answer::Warn => Mark::Know,
        Answer::Block => Mark::Stop,
        Answer::Unknown => Mark::Blind,
        Answer::NotApplicable => Mark::Later,
    }
}

fn recovery(node: &str, cards: &[Card], now: Time) -> Markup {
    let good = cards.iter().filter(|card| matches!(card.backup, LastBackup::Good { .. })).count();
    html! {
        details.fold {
            summary { "If " (node) " were lost now: " (good) " of " (count(cards.len(), "guest")) " have a good backup elsewhere" }
            table.stack {
                thead { tr { th scope="col" { "Guest" } th scope="col" { "Last good backup" } th scope="col" { "Replication" } th scope="col" { "Restore" } } }
                tbody { @for card in cards {
                    tr { th scope="row" { (card.name) " " small { (card.guest) } } td { (card.backup) }
                        td { (card.replication()) } td { (card.restore) } }
                } }
            }
            p { small { "Seen at " (when::clock(now, now)) "." } }
        }
    }
}

fn facts(line: &NodeLine, machine: Option<&Machine>, now: Time) -> Markup {
    let (mark, word) = tiles::state(line);
    html! {
        section.card {
            div.head { h2 { (line.name) } (mark.tag(word)) }
            dl.facts {
                @if let Some(load) = &line.load {
                    dt { "Memory" } dd { (when::of_memory(load.memory_used, load.memory)) }
                    dt { "Guests" } dd { (tiles::guests(load)) }
                    dt { "Running for" } dd { (when::span(load.uptime)) }
                }
                @if let Some(osds) = line.osds { dt { "Ceph" } dd { (osds.up) " of " (osds.all) " disks up" } }
                @if let Some(machine) = machine {
                    @if !machine.place.is_empty() { dt { "Place" } dd { (machine.place) } }
                    @if let Some(serial) = &machine.serial { dt { "Serial" } dd { (serial) } }
                }
                @if let Some(fault) = &line.last_fault { dt { "Last fault" } dd { (words::sentence(&fault.what, 200)) ", " (when::ago(now, fault.at)) } }
            }
        }
    }
}

/// Names those that there are.
fn no_such_node(shared: &Shared, who: &Who, name: &str, refusal: &Refusal) -> Response {
    let members = shared.shown.borrow().members();
    let base = shared.base();
    let main = html! {
        section.call.calm.idle { (Mark::Blind.icon()) div {
            h1 { "There is no node " (words::short(name, 63)) }
            p.dim { @if members.is_empty() { (refusal) } @else { "Which one do you mean?" } }
        } }
        section.card {
            div.row { @for node in &members { a.btn href={ (base) "/nodes/" (node) } { (node) } } }
            p { a href={ (base) "/" } { "Back to the overview" } }
        }
    };
    let about = Page { title: "No such node", tab: Tab::None, shape: None };
    (refusal.status(), page(shared, who, &about, main)).into_response()
}
