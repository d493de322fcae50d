//! The cards beside the guests of a failed node: the evidence that it is off, the customers, the vendor, the case log and
//! the rare actions.

use maud::{Html, html};
use pitlane_model::api::recovery::{NodeOffEvidence, RecoveryAction};
use pitlane_model::recovery::Outage;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{capitalize_first, format_count};

use super::{OutagePage, RecoveryStage, is_queued};
use crate::console::forms::render_form_with_idempotency_key;
use crate::console::marks::StatusMark;
use crate::console::{formatting, words};
use crate::customers::pages::render_customers_card;
use crate::recovery::{forms, vendor};

/// The case's page has the earlier entries.
const LOG_LINES_SHOWN: usize = 30;

pub(super) async fn render_side_cards(page: &OutagePage<'_>, step: RecoveryStage<'_>) -> Html {
    let web_state = page.web_state;
    let plan = page.plan;
    let customers = match plan.case.filter(|_| plan.begun) {
        Some(case) => render_customers_card(web_state, page.caller, case).await,
        None => render_begin_card(page),
    };
    html! {
        @if let Some(proof) = plan.witnesses.iter().find(|source| source.proves).filter(|_| matches!(step, RecoveryStage::Stuck)) {
            (customers)
            details.fold.card { summary { "Evidence that " (plan.node) " is off" } (render_proof(page, proof)) }
        } @else { (render_evidence(page)) (customers) }
        @if let Some(case) = plan.case { (vendor::render_vendor_deadlines(web_state, case)) }
        (render_case_log(page))
        (render_rare_actions(page))
    }
}

fn render_evidence(page: &OutagePage<'_>) -> Html {
    let plan = page.plan;
    html! { section.card {
        @if let Some(proof) = plan.witnesses.iter().find(|source| source.proves) {
            h2 { "Evidence that " (plan.node) " is off" }
            (render_proof(page, proof))
        } @else if !plan.witnesses.is_empty() {
            h2 { "What pitlane sees" }
            dl.facts { @for source in &plan.witnesses { dt { (capitalize_first(&source.witness)) } dd { (source.says) } } }
        }
    } }
}

fn render_proof(page: &OutagePage<'_>, proof: &NodeOffEvidence) -> Html {
    html! {
        p { (StatusMark::Good.render_inline(&capitalize_first(&proof.witness))) br; small { (proof.says) } }
        p.dim { "If " (page.plan.node) " comes on again, pitlane begins no further guest." }
    }
}

fn render_begin_card(page: &OutagePage<'_>) -> Html {
    let may_begin =
        page.approval.offer.is_some() || page.has_action(&RecoveryAction::Begin { node: page.plan.node.clone() });
    let site = page.web_state.rules.site_features();
    let (title, state, action) = if site.customers {
        ("Customers", "Not told yet", "Tell them now")
    } else {
        ("The case", "Not opened yet", "Open it now")
    };
    let button = html! { button.btn.wide { (action) } };
    html! { @if may_begin { section.card {
        h2 { (title) }
        p { (StatusMark::Idle.render_inline(state)) }
        p.dim { "Your approval " (site.describe_recovery_start()) "." }
        @if page.may_operate() { (page.forms.render_outage_form("begin", button)) }
    } } }
}

fn render_case_log(page: &OutagePage<'_>) -> Html {
    let Some(view) = &page.case else { return html! {} };
    html! { section.card { details.fold {
        summary { "What happened, " (format_count(view.story.len(), "line")) }
        ol.story { @for line in view.story.iter().rev().take(LOG_LINES_SHOWN) {
            li { (formatting::render_time_with_seconds(page.now, line.at)) span.whole { (words::format_journal_entry(line, page.now)) } }
        } }
        p.rule { a href={ (page.web_state.base_path()) "/cases/" (view.case.id) } { "Case " (view.case.id) } }
    } } }
}

fn render_rare_actions(page: &OutagePage<'_>) -> Html {
    let path = &page.forms.path;
    let site = page.web_state.rules.site_features();
    let plan = page.plan;
    let stop = html! {
        p { "pitlane begins no further guest. It finishes those that are under way. A new approval continues the recovery." }
        button.btn.danger { "Stop now" }
    };
    let guest_facts = Outage::facts_of_guests(page.open_guests().map(|line| line.guest), page.forms.outages);
    let mark = html! {
        label { "Guest" select name="guest" { @for line in page.open_guests() { option value=(line.guest) { (line.name) " (" (line.guest) ")" } } } }
        label { "Why" textarea name="text" rows="1" maxlength="400" required {} }
        div.row { button.btn { "Leave it out" } button.btn formaction={ (path) "/failed" } { "Take another backup" } }
    };
    html! { details.fold.card.actions.screen { summary { "More actions" }
        @if page.may_operate() {
            @if page.open_guests().any(is_queued) { details.fold { summary { "Stop the recovery" } (render_form_with_idempotency_key(&format!("{path}/stop"), stop)) } }
            @if page.has_guests_down() { details.fold { summary { "Leave a guest out, or take another backup" } (page.forms.render_form("skip", &guest_facts, mark)) } }
            (forms::render_rare_recovery_forms(&page.forms, plan, site))
        }
        @if let Some(case) = plan.case.filter(|_| site.has_vendor_tickets() && page.caller.role.has_right(AccessRight::Report)) {
            details.fold { summary { "Record a vendor ticket" } (vendor::render_vendor_form(&page.web_state.base_path(), case)) }
        }
        p { a href={ (path) "?as=commands" } { "Print the plan with all commands" } }
    } }
}
