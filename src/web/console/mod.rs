//! The web console, rendered on the server. Everything works without JavaScript; live.js only refreshes texts.
//!
//! Users log in with their bearer token, which is kept in a cookie that other sites cannot send and scripts cannot
//! read. Every form also checks the origin. Forms only store requests and decide nothing.

mod case;
mod case_actions;
mod case_banner;
mod case_timeline;
mod case_work;
mod cases;
mod configuration;
mod date;
mod day_timeline;
mod error_page;
mod fault_evidence;
pub(crate) mod formatting;
pub(crate) mod forms;
mod job;
mod job_board;
mod job_forms;
mod job_journal;
mod job_paper;
mod lane;
pub(crate) mod layout;
pub(crate) mod login;
pub(crate) mod marks;
mod moves;
mod node;
mod overview;
pub(crate) mod paused;
mod plan;
mod report;
pub(crate) mod request_result;
mod tiles;
pub(crate) mod words;

use std::time::Duration;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{get, post};
pub(super) use error_page::refusals_to_html;
pub(super) use layout::render_fleet_layout;
pub(super) use login::require_same_site;
pub(super) use login::{ConsoleUser, log_in, log_out, show_login_page};
pub(super) use marks::StatusMark;
use tower_http::timeout::TimeoutLayer;

use super::{WebState, photos};

const UPLOAD_TIMEOUT: Duration = Duration::from_secs(600);
pub const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("live.js");

pub fn console_routes() -> Router<WebState> {
    Router::new()
        .route("/", get(overview::show_overview))
        .route("/style.css", get(serve_stylesheet))
        .route("/live.js", get(serve_live_script))
        .route("/login", get(login::show_login_page).post(login::log_in))
        .route("/logout", post(login::log_out))
        .route("/nodes/{node}", get(node::show_node_page))
        .route("/verdict", get(node::show_node_page_by_query))
        .route("/cases", get(cases::show_case_list))
        .route("/cases/{case}", get(case::show_case_page))
        .route("/cases/{case}/report", get(report::show_case_report))
        .route("/cases/{case}/photos/{photo}", get(photos::serve_photo))
        .route("/cases/{case}/{ask}", post(forms::submit_case_form))
        .merge(crate::customers::pages::customer_page_routes())
        .merge(crate::rounds::pages::round_page_routes())
        .merge(crate::recovery::pages::recovery_page_routes())
        .route("/cases/{case}/vendor", post(crate::recovery::vendor::submit_vendor_form))
        .route("/reports", get(report::show_report_list))
        .route("/drain", post(forms::submit_drain_form))
        .route("/pause", post(forms::submit_pause_form))
        .route("/resume", post(forms::submit_resume_form))
        .route("/reload", post(forms::submit_reload_form))
        .route("/news", get(crate::status_page::pages::show_status_page_editor))
        .route("/news/post", post(crate::status_page::pages::submit_post_form))
        .route("/news/shift", post(crate::status_page::pages::submit_shift_form))
        .route("/job/{code}", get(job::show_job_sheet))
        .route("/job/{code}/{what}", post(job_forms::submit_job_form))
}

/// Photo uploads get their own size and time limits, because they are large and often sent over a weak network.
pub fn upload_routes() -> Router<WebState> {
    Router::new()
        .route("/job/{code}/photo", post(job_forms::upload_job_photos))
        .layer(DefaultBodyLimit::max(photos::FORM_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, UPLOAD_TIMEOUT))
}

pub async fn serve_stylesheet() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], STYLE)
}

pub async fn serve_live_script() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], SCRIPT)
}
