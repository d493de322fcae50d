//! The table of guests on the recovery pages: red and yellow first, green folded, with a filter and pages.

use maud::{Html, html};
use pitlane_model::api::recovery::{DataLossOutlook, GuestCard, RecoveryOutlook, RecoveryView, describe_test_result};
use pitlane_model::recovery::{CardColour, FindingKind, RestoreTest, RestoreTestResult};
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use crate::console::formatting::{self, format_period};
use crate::console::marks::StatusMark;
use crate::console::messages;

const ROWS_PER_PAGE: usize = 50;

/// Which guests the table shows. It is the query of the page's address.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct GuestFilter {
    /// Words that must each be part of the guest's name, number, customer or node.
    #[serde(rename = "q", default, skip_serializing_if = "String::is_empty")]
    search: String,
    colour: Option<CardColour>,
    cause: Option<FindingKind>,
    /// Counted from 1.
    page: Option<usize>,
}

impl GuestFilter {
    pub(super) fn for_cause(cause: FindingKind) -> Self {
        Self { cause: Some(cause), ..Self::default() }
    }

    pub(super) fn address(&self, base_path: &str) -> String {
        format!("{base_path}/recovery?{}#guests", serde_urlencoded::to_string(self).unwrap_or_default())
    }

    fn with_colour(&self, colour: Option<CardColour>) -> Self {
        Self { colour, page: None, ..self.clone() }
    }

    fn with_page(&self, page: usize) -> Self {
        Self { page: Some(page), ..self.clone() }
    }

    /// The cards that match the search and the cause, whatever their colour.
    fn matching_cards<'a>(&self, view: &'a RecoveryView) -> Vec<&'a GuestCard> {
        let search = self.search.to_lowercase();
        let matches = |card: &&GuestCard| {
            let owner = card.owner.as_ref().map_or("", |owner| owner.as_str());
            let text = format!("{} {} {owner} {}", card.name, card.guest, card.node).to_lowercase();
            search.split_whitespace().all(|word| text.contains(word))
                && self.cause.is_none_or(|cause| card.findings.iter().any(|finding| finding.kind == cause))
        };
        view.cards.iter().filter(matches).collect()
    }
}

pub(super) fn status_mark_for_card_colour(colour: CardColour) -> StatusMark {
    match colour {
        CardColour::Red => StatusMark::Stop,
        CardColour::Yellow => StatusMark::Warning,
        CardColour::Green => StatusMark::Good,
    }
}

/// Renders the guests of the whole cluster. The length of the page does not grow with their number.
pub(super) fn render_filtered_guests(base_path: &str, view: &RecoveryView, filter: &GuestFilter, now: Time) -> Html {
    let matching = filter.matching_cards(view);
    let count = |colour: CardColour| matching.iter().filter(|card| card.colour == colour).count();
    let folds_green = filter.colour.is_none() && filter.search.trim().is_empty();
    let chosen = matching.iter().copied().filter(|card| filter.colour.is_none_or(|colour| colour == card.colour));
    let (green, listed): (Vec<&GuestCard>, Vec<&GuestCard>) =
        chosen.partition(|card| folds_green && card.colour == CardColour::Green);
    let pages = listed.len().div_ceil(ROWS_PER_PAGE).max(1);
    let page = filter.page.unwrap_or(1).clamp(1, pages);
    let rows = listed.chunks(ROWS_PER_PAGE).nth(page - 1).unwrap_or_default();
    let tab = |colour: Option<CardColour>, name: &str, count: usize| {
        html! { a href=(filter.with_colour(colour).address(base_path)) aria-current=[(filter.colour == colour).then_some("true")] { (name) " " (count) } }
    };
    let (search_label, search_hint) = if view.cards.iter().any(|card| card.owner.is_some()) {
        ("Guest, customer or node", "Guest, customer, node")
    } else {
        ("Guest or node", "Guest or node")
    };
    html! { section.card #guests {
        div.head { h2 { "Guests" } a href={ (base_path) "/recovery?as=csv" } { "Download as CSV" } }
        div.head.filter {
            nav.row aria-label="Guests by state" {
                (tab(None, "All", matching.len()))
                @for colour in CardColour::ALL { (tab(Some(colour), &capitalize_first(colour.name()), count(colour))) }
            }
            form.row role="search" method="get" action={ (base_path) "/recovery#guests" } {
                @if let Some(colour) = filter.colour { input type="hidden" name="colour" value=(colour.name()); }
                label.grows { span.hide { (search_label) } input type="search" name="q" value=(filter.search) maxlength="200" placeholder=(search_hint); }
                button.btn { "Filter" }
            }
        }
        @if filter.cause.is_some() { p { "Only the guests with one kind of cause. " a href=(GuestFilter::default().address(base_path)) { "Show all guests" } } }
        @if !rows.is_empty() { (render_table(base_path, rows, now)) }
        @else if green.is_empty() { p { "No guest matches. " a href=(GuestFilter::default().address(base_path)) { "Show all guests" } } }
        @if pages > 1 { nav.row.rule aria-label="Pages of guests" {
            @if page > 1 { a.btn href=(filter.with_page(page - 1).address(base_path)) { "Previous" } }
            span { "Page " (page) " of " (pages) }
            @if page < pages { a.btn href=(filter.with_page(page + 1).address(base_path)) { "Next" } }
        } }
        @if green.len() > ROWS_PER_PAGE {
            p.rule { a href=(filter.with_colour(Some(CardColour::Green)).address(base_path)) { (render_green_count(green.len())) } }
        } @else { (render_green_fold(base_path, &green, now)) }
    } }
}

/// Renders all guests of one node, because its page is meant to be printed.
pub(super) fn render_guests_of_node(base_path: &str, view: &RecoveryView, now: Time) -> Html {
    let (green, others): (Vec<&GuestCard>, Vec<&GuestCard>) =
        view.cards.iter().partition(|card| card.colour == CardColour::Green);
    html! { @if !view.cards.is_empty() { section.card { h2 { "If its node died now" }
        @if !others.is_empty() { (render_table(base_path, &others, now)) }
        (render_green_fold(base_path, &green, now))
    } } }
}

fn render_green_count(count: usize) -> Html {
    StatusMark::Good.render_inline(&if count == 1 {
        "1 guest is green".to_owned()
    } else {
        format!("{count} guests are green")
    })
}

fn render_green_fold(base_path: &str, cards: &[&GuestCard], now: Time) -> Html {
    let longest = cards.iter().filter_map(|card| card.back_in).max();
    // `None` is the smallest, so one guest without a test leaves no date.
    let oldest_test = cards.iter().map(|card| card.last_test.as_ref().map(|test| test.at)).min().flatten();
    html! { @if !cards.is_empty() { details.fold.rule {
        summary { (render_green_count(cards.len()))
            @if let Some(longest) = longest { " " small { "back within " (format_period(longest))
                @if let Some(at) = oldest_test { ", all tested since " (formatting::render_short_date(now, at)) } } } }
        (render_table(base_path, cards, now))
    } } }
}

fn render_table(base_path: &str, cards: &[&GuestCard], now: Time) -> Html {
    html! { table.stack.tight.fixed.tested {
        thead { tr { @for head in ["Guest", "Recovery method", "Recovery time (RTO)", "Data loss (RPO)", "Last restore test"] { th scope="col" { (head) } } } }
        tbody { @for card in cards { tr {
            th scope="row" { (status_mark_for_card_colour(card.colour).render_inline("")) span.hide { (capitalize_first(card.colour.name())) ": " }
                a href={ (base_path) "/guests/" (card.guest) } { (card.name) } " "
                small { (card.guest) ", " @if let Some(owner) = &card.owner { (owner) ", " } (card.node) } }
            td.m { (capitalize_first(&card.way_back.to_string())) }
            td.half data-of="Recovery time" { (render_recovery_time(card)) }
            td.half data-of="Data loss" { (render_data_loss(card, now)) }
            td { (render_test_result(card.last_test.as_ref(), now)) @if card.has_finding(FindingKind::TestOverdue) { " " small.say.you { "overdue" } } }
        } } }
    } }
}

pub(super) fn render_recovery_time(card: &GuestCard) -> Html {
    let outlook = card.recovery_outlook();
    let class = match outlook {
        RecoveryOutlook::AsPromised | RecoveryOutlook::NothingPromised => None,
        RecoveryOutlook::Late | RecoveryOutlook::NoSureWay => Some("say no"),
        RecoveryOutlook::Unknown => Some("say you"),
    };
    html! {
        span class=[class] { (outlook.describe_time(card.back_in, format_period)) }
        @if let Some(promised) = card.promised { " " small { "promised " (format_period(promised)) } }
    }
}

pub(super) fn render_data_loss(card: &GuestCard, now: Time) -> Html {
    let outlook = card.data_loss_outlook();
    let class = match outlook {
        DataLossOutlook::AsPromised | DataLossOutlook::NothingPromised => None,
        DataLossOutlook::TooMuch | DataLossOutlook::WholeDisk => Some("say no"),
        DataLossOutlook::Unknown => Some("say you"),
    };
    let lost = match outlook {
        DataLossOutlook::WholeDisk => messages::format_phrase(now, &card.lost),
        _ => outlook.describe_loss(card.data_loss, format_period),
    };
    html! {
        span class=[class] { (lost) }
        @if let Some(promised) = card.data_loss.promised { " " small { "promised " (format_period(promised)) } }
    }
}

pub(super) fn status_mark_for_test_result(result: RestoreTestResult) -> StatusMark {
    match result {
        RestoreTestResult::Answered => StatusMark::Good,
        RestoreTestResult::BootNotSeen => StatusMark::Warning,
        RestoreTestResult::Failed => StatusMark::Stop,
    }
}

pub(super) fn render_test_result(test: Option<&RestoreTest>, now: Time) -> Html {
    let Some(test) = test else { return html! { span.dim { "Never tested" } } };
    let words = match test.result() {
        RestoreTestResult::Failed => "Restore failed".to_owned(),
        result => capitalize_first(&describe_test_result(result, test.automatic.is_some())),
    };
    html! {
        (status_mark_for_test_result(test.result()).render_inline(&words)) " "
        small { "tested " (formatting::format_time_ago(now, test.at)) @if let Some(took) = test.took { ", took " (format_period(took)) } }
    }
}
