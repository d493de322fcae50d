//! The recovery page: sums, causes and guests, with the way to restore tests and to each node's plan.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::{IntoResponse, Redirect, Response};
use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView, ReportMonth};
use pitlane_model::ids::NodeName;
use pitlane_model::roles::AccessRight::{Approve, Operate, View};
use pitlane_model::time::Time;
use serde::Deserialize;

use super::guest_table::{GuestFilter, render_filtered_guests};
use super::{api, causes, forms, guest_csv, guest_page, monthly_report, plan_page, restore_tests, sums};
use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::api::parse_node_name;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::lost_quorum::LostQuorumPage;
use crate::console::marks::StatusMark;
use crate::console::request_result::render_request_result;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::routes::Routes;

/// With more nodes, a plan is chosen from a list.
const NODE_BUTTONS_MAX: usize = 12;

#[derive(Deserialize)]
struct RecoveryPageQuery {
    request: Option<String>,
    /// The node whose plan was chosen from the list.
    plan: Option<String>,
    #[serde(rename = "as")]
    format: Option<GuestListFormat>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum GuestListFormat {
    Csv,
}

pub(crate) fn recovery_page_routes() -> Routes<WebState> {
    Routes::new()
        .get("/recovery", Page(View), show_recovery_overview)
        .post("/recovery", Page(Operate), forms::submit_restore_test_form)
        .get("/recovery/{node}", Page(View), plan_page::show_restore_plan)
        .post("/recovery/{node}/approve", Page(Approve), forms::submit_approval_form)
        .post("/recovery/{node}/{ask}", Page(Operate), forms::submit_outage_form)
        .get("/guests/{guest}", Page(View), guest_page::show_guest_page)
        .post("/guests/{guest}/test", Page(Operate), forms::submit_start_test_form)
        .get("/recovery-report", Page(Approve), monthly_report::show_monthly_report)
}

async fn show_recovery_overview(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RecoveryPageQuery>,
    Query(filter): Query<GuestFilter>,
) -> Result<Response, HttpRefusal> {
    let base = web_state.base_path();
    let now = web_state.clock.now();
    if let Some(node) = &query.plan {
        return Ok(Redirect::to(&format!("{base}/recovery/{}", parse_node_name(node)?)).into_response());
    }
    let view = api::load_recovery_view(&web_state, &caller, &RecoveryQuery::default()).await?;
    if let Some(GuestListFormat::Csv) = query.format {
        return guest_csv::download_guests_as_csv(&view);
    }
    let mut nodes: BTreeSet<NodeName> = view.cards.iter().map(|card| card.node.clone()).collect();
    nodes.extend(web_state.last_turn.borrow().member_names());
    let last_turn = web_state.last_turn.borrow().clone();
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        @if let Some(page) = LostQuorumPage::find(&web_state, &caller, &last_turn) { (page.render_banner(false)) }
        @for (node, headline) in &view.outages { section.call.you { (StatusMark::ActionNeeded.render_icon()) div { p.big { (headline) } }
            div.row { a.btn.main href={ (base) "/recovery/" (node) } { "The plan for " (node) } } } }
        (sums::render_recovery_banner(&view, now))
        (sums::render_sums(&view))
        (causes::render_causes(&base, &caller, &view))
        @if !view.cards.is_empty() { (render_filtered_guests(&base, &view, &filter, now)) }
        div.side {
            (restore_tests::render_restore_tests_card(&web_state, &view))
            @if !nodes.is_empty() { (render_plan_chooser(&base, &nodes)) }
            @if !view.cards.is_empty() && caller.role.has_right(Approve) { (render_report_chooser(&base, &view, now)) }
        }
    };
    let about = PageMeta { title: "Recovery", tab: NavTab::Recovery };
    Ok(render_page(&web_state, &caller, &about, main).into_response())
}

fn render_plan_chooser(base_path: &str, nodes: &BTreeSet<NodeName>) -> Html {
    html! { section.card { h2 { "Recovery plan for each node" }
        p { "Print them. On the day, pitlane may be down, too." }
        @if nodes.len() > NODE_BUTTONS_MAX {
            form method="get" action={ (base_path) "/recovery" } {
                label { "Node" select name="plan" { @for node in nodes { option { (node) } } } }
                button.btn { "Show its plan" }
            }
        } @else { div.row { @for node in nodes { a.btn.whole href={ (base_path) "/recovery/" (node) } { (node) } } } }
    } }
}

fn render_report_chooser(base_path: &str, view: &RecoveryView, now: Time) -> Html {
    let customers: BTreeSet<_> = view.cards.iter().filter_map(|card| card.owner.as_ref()).collect();
    let month = ReportMonth::parse_or_previous(None, now, &TimeZone::system()).map(|period| period.month).ok();
    html! { section.card { h2 { "Monthly report" } details.fold { summary { "Make a report" }
        p { @if customers.is_empty() { "One page on recovery times, restore tests and outages. It names no node." } @else { "One page that you can give to a customer. It names no node and no other customer." } }
        form method="get" action={ (base_path) "/recovery-report" } {
            @if !customers.is_empty() {
                label { "For" select name="customer" { @for id in customers { option { (id) } } option value="" { "all guests" } } }
            }
            label { "Month" input type="month" name="month" value=[month] placeholder="YYYY-MM"; }
            button.btn { "Show the report" }
        }
    } } }
}
