//! The console's pages about pitlane itself: the alerts that it received, its setup, and its journal.

mod alerts;
mod audit;
mod doctor;
mod drill;
pub(crate) mod webhook_alerts;

use std::time::Duration;

use maud::{Html, html};
use pitlane_model::roles::AccessRight::{Operate, View};

use crate::access_table::RouteAccess::{Api, Page};
use crate::auth::Caller;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

/// Checking the setup asks every outside system, and verifying the journal reads all of it.
const CHECK_TIMEOUT: Duration = Duration::from_secs(300);

const ALERTS_PAGE: SystemPage = SystemPage { path: "/alerts", title: "Alerts" };
const DOCTOR_PAGE: SystemPage = SystemPage { path: "/doctor", title: "Setup" };
const AUDIT_PAGE: SystemPage = SystemPage { path: "/audit", title: "Journal" };

struct SystemPage {
    path: &'static str,
    title: &'static str,
}

pub(crate) fn system_page_routes() -> Routes<WebState> {
    Routes::new()
        .get("/alerts", Page(View), alerts::show_alerts_page)
        .post("/alerts/resolve", Page(Operate), webhook_alerts::submit_resolve_form)
        .get("/doctor", Page(View), doctor::show_doctor_page)
        .post("/doctor", Page(Operate), doctor::submit_doctor_form)
        .post("/api/v1/drill", Api(Operate), drill::post_drill)
        .get("/audit", Page(View), audit::show_audit_page)
        .post("/audit", Page(View), audit::submit_verify_form)
        .get("/audit/export", Page(View), audit::download_journal)
        .with_limits(BODY_MAX, CHECK_TIMEOUT)
}

/// Renders `main` below the links to the other pages of this tab.
fn render_system_page(web_state: &WebState, caller: &Caller, page: &SystemPage, main: Html) -> Html {
    let main = html! {
        div.filter { nav.row aria-label="System" { @for other in [ALERTS_PAGE, DOCTOR_PAGE, AUDIT_PAGE] {
            a href={ (web_state.base_path()) (other.path) } aria-current=[(other.path == page.path).then_some("page")] { (other.title) }
        } } }
        (main)
    };
    let about = PageMeta { title: page.title, tab: NavTab::System };
    render_page(web_state, caller, &about, main)
}
