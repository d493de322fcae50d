//! The web console, rendered on the server. Everything works without JavaScript; live.js keeps a page current.
//!
//! Users sign in and get a session. Every form checks the origin. Forms only store requests and decide nothing.

mod case;
mod case_actions;
pub(crate) mod case_banner;
mod case_timeline;
mod case_work;
mod cases;
pub(crate) mod commands;
mod concern_list;
mod configuration;
mod date;
mod day_timeline;
pub(crate) mod download;
mod error_page;
pub(crate) mod failed_node;
mod fault_evidence;
pub(crate) mod formatting;
pub(crate) mod forms;
mod hardware;
mod hardware_watch;
mod job;
mod job_board;
mod job_failed_node;
mod job_forms;
pub(crate) mod job_journal;
mod job_message;
mod job_paper;
pub(crate) mod kept_form;
mod lane;
pub(crate) mod layout;
pub(crate) mod login;
pub(crate) mod lost_quorum;
pub(crate) mod marks;
mod member_chips;
pub(crate) mod messages;
pub(crate) mod moves;
mod node;
mod overview;
mod overview_banner;
pub(crate) mod paused;
mod plan;
mod planned_work;
pub(crate) mod refill;
mod report;
pub(crate) mod request_result;
pub(crate) mod roles;
pub(crate) mod tiles;
pub(crate) mod words;

use axum::http::header;
use axum::response::IntoResponse;
pub(super) use error_page::refusals_to_html;
pub(super) use layout::render_fleet_layout;
pub(super) use login::{ConsoleUser, require_same_site};
pub(super) use marks::StatusMark;
use pitlane_model::roles::AccessRight::{Operate, Report, View};

use super::{WebState, photos};
use crate::access_table::RouteAccess::{Open, Page};
use crate::routes::Routes;

pub(crate) const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("live.js");

pub(crate) fn console_routes() -> Routes<WebState> {
    Routes::new()
        .get("/", Page(View), overview::show_overview)
        .get("/style.css", Open, serve_stylesheet)
        .get("/live.js", Open, serve_live_script)
        .merge(crate::sign_in::sign_in_routes())
        .get("/sessions", Page(View), crate::sign_in::session_list::show_session_page)
        .get("/cases", Page(View), cases::show_case_list)
        .get("/cases/{case}", Page(View), case::show_case_page)
        .get("/cases/{case}/report", Page(View), report::show_case_report)
        .get("/cases/{case}/photos/{photo}", Page(View), photos::serve_photo)
        // The right to view is enough to reach this handler. The handler then checks the right that the submitted
        // request needs.
        .post("/cases/{case}/{ask}", Page(View), forms::submit_case_form)
        .merge(crate::conversation::forms::conversation_form_routes())
        .merge(crate::customers::pages::customer_page_routes())
        .merge(crate::rounds::pages::round_page_routes())
        .merge(crate::recovery::pages::recovery_page_routes())
        .post("/cases/{case}/vendor", Page(Report), crate::recovery::vendor::submit_vendor_form)
        .get("/reports", Page(View), report::show_report_list)
        .post("/drain", Page(Operate), forms::submit_drain_form)
        .post("/pause", Page(Operate), forms::submit_pause_form)
        .post("/resume", Page(Operate), forms::submit_resume_form)
        .post("/reload", Page(Operate), forms::submit_reload_form)
        .get("/news", Page(View), crate::status_page::pages::show_status_page_editor)
        .post("/news/post", Page(Operate), crate::status_page::pages::submit_post_form)
        .post("/news/preview", Page(Operate), crate::status_page::pages::show_post_preview)
        .post("/news/withdraw", Page(Operate), crate::status_page::pages::submit_withdrawal_form)
        .post("/news/shift", Page(Operate), crate::status_page::pages::submit_shift_form)
        // Job sheets are protected by the code in their path, which the handlers check.
        .get("/job/{code}", Open, job::show_job_sheet)
        .get("/job/{code}/off", Open, job_failed_node::show_power_off_page)
        .post("/job/{code}/off", Open, job_failed_node::submit_power_off_form)
        .get("/job/{code}/photos/{photo}", Open, job_message::serve_job_photo)
        .post("/job/{code}/{what}", Open, job_forms::submit_job_form)
}

/// These pages wait for a fresh verdict.
pub(crate) fn node_page_routes() -> Routes<WebState> {
    Routes::new().get("/nodes/{node}", Page(View), node::show_node_page).get(
        "/verdict",
        Page(View),
        node::show_node_page_by_query,
    )
}

/// Photo uploads get their own size and time limits, because they are large and often sent over a weak network.
pub(crate) fn upload_routes() -> Routes<WebState> {
    Routes::new()
        // The handler checks the code in the path.
        .post("/job/{code}/message", Open, job_message::submit_job_message)
        .post("/job/{code}/photo", Open, job_message::submit_job_message)
        .with_limits(photos::FORM_MAX, photos::UPLOAD_TIMEOUT)
}

pub(crate) async fn serve_stylesheet() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], STYLE)
}

pub(crate) async fn serve_live_script() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], SCRIPT)
}
