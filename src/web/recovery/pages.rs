//! The recovery page: sums, causes and guests, with the way to restore tests and to each node's plan.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight::{Operate, View};
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Period, format_timestamp};
use serde::Deserialize;

use super::guest_table::{GuestFilter, render_filtered_guests};
use super::{api, causes, forms, guest_page, plan_page, sums};
use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::api::parse_node_name;
use crate::console::download::file_download;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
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
        .post("/recovery/{node}/{ask}", Page(Operate), forms::submit_outage_form)
        .get("/guests/{guest}", Page(View), guest_page::show_guest_page)
}

async fn show_recovery_overview(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RecoveryPageQuery>,
    Query(filter): Query<GuestFilter>,
) -> Result<Response, HttpRefusal> {
    let (base, now) = (web_state.base_path(), web_state.clock.now());
    if let Some(node) = &query.plan {
        return Ok(Redirect::to(&format!("{base}/recovery/{}", parse_node_name(node)?)).into_response());
    }
    let view = api::load_recovery_view(&web_state, &caller, &RecoveryQuery::default()).await?;
    if let Some(GuestListFormat::Csv) = query.format {
        let table = write_guests_as_csv(&view).map_err(|why| PortError::BadResponse(why.to_string()))?;
        return Ok(file_download("recovery.csv", "text/csv; charset=utf-8", table));
    }
    let mut nodes: BTreeSet<NodeName> = view.cards.iter().map(|card| card.node.clone()).collect();
    nodes.extend(web_state.last_turn.borrow().member_names());
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        @for (node, headline) in &view.outages { section.call.you { (StatusMark::ActionNeeded.render_icon()) div { p.big { (headline) } }
            div.row { a.btn.main href={ (base) "/recovery/" (node) } { "The plan for " (node) } } } }
        (sums::render_recovery_banner(&view, now))
        (sums::render_sums(&view, now))
        (causes::render_causes(&base, &view))
        @if !view.cards.is_empty() { (render_filtered_guests(&base, &view, &filter, now)) }
        div.side {
            section.card { h2 { "The next restore test" }
                p { "Only a test shows that a backup boots, and how long it takes. Each guest's page has the commands." }
                @if let Some(test) = &view.trial { p { a.btn.whole href={ (base) "/guests/" (test.guest) } { "Test " (test.name) " next" } } }
            }
            @if !nodes.is_empty() { (render_plan_chooser(&base, &nodes)) }
        }
    };
    let about = PageMeta { title: "Recovery", tab: NavTab::Recovery, shape: None };
    Ok(render_page(&web_state, &caller, &about, main).into_response())
}

fn render_plan_chooser(base_path: &str, nodes: &BTreeSet<NodeName>) -> Markup {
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

fn write_guests_as_csv(view: &RecoveryView) -> std::io::Result<Vec<u8>> {
    let tests = sums::newest_test_by_guest(view);
    let seconds = |span: Option<Period>| span.map(|span| span.0.as_secs().to_string()).unwrap_or_default();
    let mut table = csv::Writer::from_writer(Vec::new());
    let head = "guest,name,node,customer,colour,way_back,recovery_seconds,promised_seconds,data_loss,tested_at,test_result,causes";
    table.write_record(head.split(','))?;
    for card in &view.cards {
        let test = tests.get(&card.guest);
        let row = [
            card.guest.to_string(),
            card.name.clone(),
            card.node.to_string(),
            card.owner.as_ref().map(ToString::to_string).unwrap_or_default(),
            card.colour.name().to_owned(),
            card.way_back.to_string(),
            seconds(card.back_in),
            seconds(card.promised),
            card.lost.clone(),
            test.map(|test| format_timestamp(test.at)).unwrap_or_default(),
            test.map_or("never tested", |test| if test.took.is_some() { "restored" } else { "failed" }).to_owned(),
            card.findings.iter().map(|finding| finding.text.as_str()).collect::<Vec<_>>().join("; "),
        ];
        // A spreadsheet would run a cell that begins with one of these characters as a formula.
        table.write_record(
            row.map(|cell| if cell.starts_with(['=', '+', '-', '@', '\t', '\r']) { format!("'{cell}") } else { cell }),
        )?;
    }
    table.into_inner().map_err(|why| why.into_error())
}
