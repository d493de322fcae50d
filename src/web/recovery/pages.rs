//! The recovery page: the cards of all guests, worst first, and the next restore test.

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::api::access::AccessRight::{Operate, View};
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{CardColour, GuestCard, RecoveryQuery, RecoveryView};
use pitlane_model::text::words::{capitalize_first, format_count, format_list, format_size};
use pitlane_model::time::Time;

use super::api;
use super::forms;
use super::plan_page::{self, render_advice};
use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::console::formatting;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::marks::StatusMark;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::routes::Routes;

/// The most cards on this page; the rest are on the pages of their nodes.
const CARDS_SHOWN: usize = 200;
const FINDINGS_SHOWN: usize = 50;
const TRIALS_SHOWN: usize = 5;

pub(crate) fn recovery_page_routes() -> Routes<WebState> {
    Routes::new()
        .get("/recovery", Page(View), show_recovery_overview)
        .post("/recovery", Page(Operate), forms::submit_restore_test_form)
        .get("/recovery/{node}", Page(View), plan_page::show_restore_plan)
        .post("/recovery/{node}/{ask}", Page(Operate), forms::submit_outage_form)
}

async fn show_recovery_overview(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RequestQuery>,
) -> Result<Markup, HttpRefusal> {
    let (view, base, now) = (
        api::load_recovery_view(&web_state, &caller, &RecoveryQuery::default()).await?,
        web_state.base_path(),
        web_state.clock.now(),
    );
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        @for (node, headline) in &view.outages { section.call.you { (StatusMark::ActionNeeded.render_icon()) div { p.big { (headline) } }
            div.row { a.btn.main href={ (base) "/recovery/" (node) } { "The plan for " (node) } } } }
        (render_recovery_summary(&view, now))
        (render_recovery_findings(&view))
        (render_card_table(&base, &view.cards[..view.cards.len().min(CARDS_SHOWN)], now))
        @if view.cards.len() > CARDS_SHOWN { p { "And " (view.cards.len() - CARDS_SHOWN) " more, on the pages of their nodes." } }
        section.card { h2 { "Trial restores" }
            @if view.trials.is_empty() { p { "None was noted yet. Only a trial shows that a backup boots, and how long it takes." } }
            @else { ul.list { @for trial in view.trials.iter().take(TRIALS_SHOWN) { li { p { (trial) " " small { (formatting::render_short_date(now, trial.at)) } } } } } }
            @if let Some(trial) = &view.trial { details.fold { summary { "Try " (trial.name) " next" }
                @for step in &trial.steps { (render_advice(step)) }
                @if caller.role.has_right(AccessRight::Operate) { (forms::render_restore_test_form(&base, trial)) }
            } }
        }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: "Recovery", tab: NavTab::Recovery, shape: None }, main))
}

fn render_recovery_summary(view: &RecoveryView, now: Time) -> Markup {
    let [red, yellow, green] = CardColour::ALL.map(|colour| view.count_cards(colour));
    let (mark, title) = match view.read_at {
        None => (StatusMark::Unknown, "The guests are not read yet".to_owned()),
        Some(_) if red > 0 => {
            (StatusMark::Stop, format!("{} would come back late, or not at all", format_count(red, "guest")))
        }
        Some(_) if yellow > 0 => (StatusMark::Warning, "No card is red".to_owned()),
        Some(_) => (StatusMark::Good, "Every guest has a way back".to_owned()),
    };
    html! { section class={ "call " (mark.css_class()) @if red == 0 { " calm" } } { (mark.render_icon()) div { h1 { (title) }
        @if let Some(at) = view.read_at { p { (red) " red, " (yellow) " yellow, " (green) " green. Backups and replication were read " (formatting::format_time_ago(now, at)) "." } }
    } } }
}

fn status_mark_for_card_colour(colour: CardColour) -> StatusMark {
    match colour {
        CardColour::Red => StatusMark::Stop,
        CardColour::Yellow => StatusMark::Warning,
        CardColour::Green => StatusMark::Good,
    }
}

pub(crate) fn render_recovery_findings(view: &RecoveryView) -> Markup {
    let names: std::collections::BTreeMap<GuestId, &str> =
        view.cards.iter().map(|card| (card.guest, card.name.as_str())).collect();
    let all = view.findings_with_affected_guests();
    html! { @if !all.is_empty() { section.card { h2 { "What to mend, the worst first" } ul.list.why {
        @for (colour, finding, guests) in all.into_iter().take(FINDINGS_SHOWN) { li class=(status_mark_for_card_colour(colour).css_class()) { (status_mark_for_card_colour(colour).render_icon()) div {
            b { (format_list(guests.iter().filter_map(|id| names.get(id)))) ": " (finding.text) }
            p { (capitalize_first(&finding.remedy)) "." }
        } } }
    } } } }
}

pub(crate) fn render_card_table(base_path: &str, cards: &[GuestCard], now: Time) -> Markup {
    html! { @if !cards.is_empty() { section.card { h2 { "If its node died now" } table.stack {
        thead { tr { th { "Guest" } th { "Card" } th { "Way back" } th { "Back in" } th { "Lost" } th { "Backup" } th { "Plan" } } }
        tbody { @for card in cards { tr {
            th scope="row" { (card.name) " " small { (card.guest) @if let Some(owner) = &card.owner { ", " (owner) } ", " (format_size(card.disks.iter().map(|disk| disk.bytes).fold(0, u64::saturating_add))) } }
            td { (status_mark_for_card_colour(card.colour).render_tag(card.colour.name())) }
            td { (capitalize_first(&card.way_back.to_string())) }
            td data-of="Back in" { (card.back_in.map_or("unknown".to_owned(), |span| formatting::format_duration(span.0.as_secs()))) }
            td data-of="Lost" { (formatting::humanize_times(now, &card.lost)) }
            td data-of="Backup" { small { (formatting::humanize_times(now, &card.backup.to_string())) } }
            td data-of="Plan" { a href={ (base_path) "/recovery/" (card.node) } { (card.node) } }
        } } }
    } } } }
}
