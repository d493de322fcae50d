//! The page and the API with which a user makes things happen in `pitlane demo --serve`. Only the demo has these routes.

use std::time::Duration;

use axum::Form;
use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use maud::{Html, html};
use pitlane_model::api::demo::{
    BROKEN_DISK_NODE, BROKEN_FAN_NODE, DemoMails, DemoOutcome, DemoScenario, KILLED_NODE, MAINTENANCE_NODE,
};
use pitlane_model::roles::AccessRight::{Operate, View};
use pitlane_ports::DemoPort;
use pitlane_readers::FromJson;
use serde::Deserialize;

use crate::access_table::RouteAccess::{Api, Page};
use crate::auth::Caller;
use crate::console::formatting::render_time;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::console::roles::render_who_must_act;
use crate::error::HttpRefusal;
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

/// A scenario answers only after the turns in which pitlane reacts to it.
const SCENARIO_TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) fn demo_routes() -> Routes<WebState> {
    Routes::new()
        .get("/demo", Page(View), show_demo_page)
        .post("/demo", Page(Operate), submit_scenario_form)
        .get("/demo/mails", Page(View), show_mail_page)
        .post("/api/v1/demo/scenarios", Api(Operate), post_scenario)
        .get("/api/v1/demo/mails", Api(View), get_mails)
        .with_limits(BODY_MAX, SCENARIO_TIMEOUT)
}

fn demo_port(web_state: &WebState) -> Result<&dyn DemoPort, HttpRefusal> {
    web_state.demo.as_deref().ok_or_else(|| HttpRefusal::Missing("demo here".to_owned()))
}

async fn post_scenario(
    State(web_state): State<WebState>,
    caller: Caller,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<DemoOutcome>, HttpRefusal> {
    let scenario = DemoScenario::from_json(&body?).map_err(|why| {
        let example = r#"{"scenario": "break-fan", "node": "pve2"}"#;
        HttpRefusal::Malformed(format!("this is not a scenario ({why}); write for example {example}"))
    })?;
    demo_port(&web_state)?.play_scenario(scenario, caller.name).await.map(Json).map_err(HttpRefusal::Malformed)
}

async fn get_mails(State(web_state): State<WebState>) -> Result<Json<DemoMails>, HttpRefusal> {
    Ok(Json(demo_port(&web_state)?.received_mails()))
}

async fn show_demo_page(State(web_state): State<WebState>, ConsoleUser(caller): ConsoleUser) -> Html {
    render_demo_page(&web_state, &caller, None)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ScenarioForm {
    scenario: String,
    node: String,
    time: String,
}

async fn submit_scenario_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(ScenarioForm { scenario, node, time }): Form<ScenarioForm>,
) -> Result<Html, HttpRefusal> {
    let fields = serde_json::json!({"scenario": scenario, "node": node, "time": time}).to_string();
    let scenario = DemoScenario::from_json(fields.as_bytes())
        .map_err(|_| HttpRefusal::Missing(format!("scenario {scenario:?}")))?;
    let played = demo_port(&web_state)?.play_scenario(scenario, caller.name.clone()).await;
    Ok(render_demo_page(&web_state, &caller, Some(played)))
}

fn render_demo_page(web_state: &WebState, caller: &Caller, played: Option<Result<DemoOutcome, String>>) -> Html {
    let snapshot = web_state.last_turn.borrow().clone();
    let cluster = snapshot.observed.pve.first.last_value();
    let form = |scenario: &str, button: &str, field: Html| {
        html! { @if caller.role.has_right(Operate) { form.row method="post" action={ (web_state.base_path()) "/demo" } {
            input type="hidden" name="scenario" value=(scenario); (field) button.btn { (button) }
        } } }
    };
    let node_form = |scenario: &str, button: &str, usual: &str| {
        let select = html! { label { "Node" select name="node" {
            @for node in cluster.iter().flat_map(|cluster| cluster.nodes.keys()) {
                option selected[node.as_str() == usual] { (node) }
            }
        } } };
        form(scenario, button, select)
    };
    let now = web_state.clock.now();
    let main = html! {
        (render_demo_banner(&web_state.base_path(), caller, played))
        section.card { h2 { "A part fails" }
            p { "An alert fires and opens a case. When you report the work as done, the part has been replaced." }
            (node_form("break-fan", "Break a fan", BROKEN_FAN_NODE))
            (node_form("break-disk", "Break a disk", BROKEN_DISK_NODE))
            p { "To see it go wrong, press one of these first." }
            (form("break-repair", "Make the next repair fail", html! {}))
            (form("hang-guest", "Make a guest of pve2 hang after its move", html! {}))
        }
        section.card { h2 { "A node dies" }
            p { "HA restarts its own guests. For the others, approve the recovery plan and watch pitlane bring them \
                 back. The plan also has commands for a root shell; a simulated operator can paste those instead." }
            (node_form("kill-node", "Kill the node", KILLED_NODE))
            (form("restore-guest", "Run the recovery commands", html! {}))
            (form("lose-quorum", "Kill three nodes, and lose quorum", html! {}))
            (node_form("revive-node", "Switch the node on", KILLED_NODE))
            (node_form("fail-back", "Move its guests back", KILLED_NODE))
        }
        section.card { h2 { "Planned maintenance" }
            p { "A drain of " (MAINTENANCE_NODE) " restarts the containers of two customers, so they get an email and can answer it. "
                a href={ (web_state.base_path()) "/demo/mails" } { "Read the customers' emails" } "." }
            (node_form("plan-maintenance", "Plan maintenance", MAINTENANCE_NODE))
        }
        section.card { h2 { "Rolling update" }
            p { "A new kernel is waiting. One node after the other is drained, updated, rebooted and checked." }
            (form("rolling-update", "Start a rolling update", html! {}))
            p { "There is also a monthly schedule. The first click skips ahead to its plan, and the second to its date." }
            (form("scheduled-update", "Skip to the scheduled update", html! {}))
            p { "Newer packages change an approved plan. A failed installation halts the update." }
            (form("new-packages", "Offer newer packages", html! {}))
            (form("break-update", "Make the next installation fail", html! {}))
        }
        section.card { h2 { "The clock" }
            p { "The demo's clock runs fast, and shows " (render_time(now, now)) ". Skipping stops where planned maintenance or a rolling update is due." }
            (form("skip", "Skip ahead", html! { label { "Time" input name="time" value="1d" required maxlength="40"; } }))
        }
    };
    render_page(web_state, caller, &PageMeta { title: "Demo", tab: NavTab::Demo }, main)
}

fn render_demo_banner(base_path: &str, caller: &Caller, played: Option<Result<DemoOutcome, String>>) -> Html {
    let (mark, title, text) = match played {
        None => (
            StatusMark::Idle,
            "Make something happen",
            html! { p { "This cluster is simulated, so nothing can be harmed." } (render_who_must_act(caller, Operate)) },
        ),
        Some(Ok(outcome)) => (
            StatusMark::Good,
            "Done",
            html! { p { (outcome.text) " " a href={ (base_path) (outcome.page) } { "See the result" } "." } },
        ),
        Some(Err(why)) => (StatusMark::Warning, "That is not possible now", html! { p { (why) } }),
    };
    html! { section class={ "call calm " (mark.css_class()) } { (mark.render_icon()) div { h1 { (title) } (text) } } }
}

async fn show_mail_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
) -> Result<Html, HttpRefusal> {
    let mails = demo_port(&web_state)?.received_mails().mails;
    let now = web_state.clock.now();
    let main = html! {
        h1 { "The customers' emails" }
        @if mails.is_empty() { p { "No email has been sent yet. " a href={ (web_state.base_path()) "/demo" } { "Plan maintenance" } " to send some." } }
        @for mail in mails.iter().rev() { section.card {
            h2 { (mail.subject) }
            p { "To " (mail.to) ", " (render_time(mail.at, now)) }
            pre tabindex="0" { (mail.body) }
            p { a.btn href=(mail.link) { "Open the link as the customer" } }
        } }
    };
    let about = PageMeta { title: "Customers' emails", tab: NavTab::Demo };
    Ok(render_page(&web_state, &caller, &about, main))
}
