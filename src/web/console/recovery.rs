//! The cards of the whole cluster, the most harmful first, and the next trial restore.

use axum::Router;
use axum::extract::State;
use axum::routing::{get, post};
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{Colour, GuestCard, RecoveryQuery, RecoveryView};
use pitlane_model::time::Time;
use pitlane_model::words::{count, list, size, upper};

use super::asked::{RequestQuery, answer};
use super::frame::{Page, Tab, page};
use super::login::Visitor;
use super::marks::Mark;
use super::recovery_plan::{self, advice};
use super::{recovery_forms, when};
use crate::error::Refusal;
use crate::extract::Query;
use crate::{Shared, recovery};

/// The pages of the nodes have the rest.
const CARDS_SHOWN: usize = 200;
const FINDINGS_SHOWN: usize = 50;
const TRIALS_SHOWN: usize = 5;

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/recovery", get(all).post(recovery_forms::tried))
        .route("/recovery/{node}", get(recovery_plan::show))
        .route("/recovery/{node}/{ask}", post(recovery_forms::about_outage))
}

async fn all(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Query(asked): Query<RequestQuery>,
) -> Result<Markup, Refusal> {
    let (view, base, now) =
        (recovery::view(&shared, &who, &RecoveryQuery::default()).await?, shared.base(), shared.clock.now());
    let main = html! {
        (answer(&shared, asked.request).await?)
        @for (node, headline) in &view.outages { section.call.you { (Mark::Person.icon()) div { p.big { (headline) } }
            div.row { a.btn.main href={ (base) "/recovery/" (node) } { "The plan for " (node) } } } }
        (summary(&view, now))
        (findings(&view))
        (cards(&base, &view.cards[..view.cards.len().min(CARDS_SHOWN)], now))
        @if view.cards.len() > CARDS_SHOWN { p { "And " (view.cards.len() - CARDS_SHOWN) " more, on the pages of their nodes." } }
        section.card { h2 { "Trial restores" }
            @if view.trials.is_empty() { p { "None was noted yet. Only a trial shows that a backup boots, and how long it takes." } }
            @else { ul.list { @for trial in view.trials.iter().take(TRIALS_SHOWN) { li { p { (trial) " " small { (when::day(now, trial.at)) } } } } } }
            @if let Some(trial) = &view.trial { details.fold { summary { "Try " (trial.name) " next" }
                @for step in &trial.steps { (advice(step)) }
                @if who.role.may(Right::Operate) { (recovery_forms::trial(&base, trial)) }
            } }
        }
    };
    Ok(page(&shared, &who, &Page { title: "Recovery", tab: Tab::Recovery, shape: None }, main))
}

fn summary(view: &RecoveryView, now: Time) -> Markup {
    let [red, yellow, green] = Colour::ALL.map(|colour| view.count(colour));
    let (mark, title) = match view.read_at {
        None => (Mark::Blind, "The guests are not read yet".to_owned()),
        Some(_) if red > 0 => {
            (Mark::Stop, format!("{} would come back late, or not at all", count(red, "guest")))
        }
        Some(_) if yellow > 0 => (Mark::Know, "No card is red".to_owned()),
        Some(_) => (Mark::Good, "Every guest has a way back".to_owned()),
    };
    html! { section class={ "call " (mark.class()) @if red == 0 { " calm" } } { (mark.icon()) div { h1 { (title) }
        @if let Some(at) = view.read_at { p { (red) " red, " (yellow) " yellow, " (green) " green. Backups and replication were read " (when::ago(now, at)) "." } }
    } } }
}

fn mark(colour: Colour) -> Mark {
    match colour {
        Colour::Red => Mark::Stop,
        Colour::Yellow => Mark::Know,
        Colour::Green => Mark::Good,
    }
}

pub fn findings(view: &RecoveryView) -> Markup {
    let names: std::collections::BTreeMap<GuestId, &str> =
        view.cards.iter().map(|card| (card.guest, card.name.as_str())).collect();
    let all = view.findings();
    html! { @if !all.is_empty() { section.card { h2 { "What to mend, the worst first" } ul.list.why {
        @for (colour, finding, guests) in all.into_iter().take(FINDINGS_SHOWN) { li class=(mark(colour).class()) { (mark(colour).icon()) div {
            b { (list(guests.iter().filter_map(|id| names.get(id)))) ": " (finding.text) }
            p { (upper(&finding.remedy)) "." }
        } } }
    } } } }
}

pub fn cards(base: &str, all: &[GuestCard], now: Time) -> Markup {
    html! { @if !all.is_empty() { section.card { h2 { "If its node died now" } table.stack {
        thead { tr { th { "Guest" } th { "Card" } th { "Way back" } th { "Back in" } th { "Lost" } th { "Backup" } th { "Plan" } } }
        tbody { @for card in all { tr {
            th scope="row" { (card.name) " " small { (card.guest) @if let Some(owner) = &card.owner { ", " (owner) } ", " (size(card.disks.iter().map(|disk| disk.bytes).fold(0, u64::saturating_add))) } }
            td { (mark(card.colour).tag(card.colour.name())) }
            td { (upper(&card.way_back.to_string())) }
            td data-of="Back in" { (card.back_in.map_or("unknown".to_owned(), |span| when::span(span.0.as_secs()))) }
            td data-of="Lost" { (when::in_text(now, &card.lost)) }
            td data-of="Backup" { small { (when::in_text(now, &card.backup.to_string())) } }
            td data-of="Plan" { a href={ (base) "/recovery/" (card.node) } { (card.node) } }
        } } }
    } } } }
}
