//! The pages for people, rendered here. Everything works without a script; live.js only renews texts.
//!
//! Whoever logs in gives the same bearer token; it lives in a cookie that other sites cannot send and scripts cannot
//! read. Every form checks the origin as well. The forms write requests; they decide nothing.

mod asked;
mod belief;
mod case;
mod case_asks;
mod case_call;
mod case_work;
mod cases;
mod configuration;
mod customers;
mod date;
mod day;
mod forms;
mod frame;
mod job;
mod job_board;
mod job_paper;
mod job_said;
mod job_story;
mod lane;
mod login;
mod marks;
mod moves;
mod news;
mod news_forms;
mod node;
mod overview;
mod paused;
mod plan;
mod recovery;
mod recovery_forms;
mod recovery_plan;
mod refused;
mod report;
mod round_forms;
mod rounds;
mod run;
mod tiles;
mod vendor;
mod when;
mod words;

use std::time::Duration;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{get, post};
pub(super) use frame::of_the_fleet;
pub(super) use login::same_site;
pub(super) use login::{Visitor, enter, leave, page as login_page};
pub(super) use marks::Mark;
pub(super) use refused::as_page;
use tower_http::timeout::TimeoutLayer;

use super::{Shared, photos};

const UPLOADED_WITHIN: Duration = Duration::from_secs(600);
pub const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("live.js");

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/", get(overview::overview))
        .route("/style.css", get(style))
        .route("/live.js", get(script))
        .route("/login", get(login::page).post(login::enter))
        .route("/logout", post(login::leave))
        .route("/nodes/{node}", get(node::node))
        .route("/verdict", get(node::verdict))
        .route("/cases", get(cases::cases))
        .route("/cases/{case}", get(case::case))
        .route("/cases/{case}/report", get(report::report))
        .route("/cases/{case}/photos/{photo}", get(photos::photo))
        .route("/cases/{case}/{ask}", post(forms::about_case))
        .merge(customers::routes())
        .merge(rounds::routes())
        .merge(recovery::routes())
        .route("/cases/{case}/vendor", post(vendor::note))
        .route("/reports", get(report::reports))
        .route("/drain", post(forms::drain))
        .route("/pause", post(forms::pause))
        .route("/resume", post(forms::resume))
        .route("/reload", post(forms::reload))
        .route("/news", get(news::show))
        .route("/news/post", post(news::post))
        .route("/news/shift", post(news::hand_over))
        .route("/job/{code}", get(job::sheet))
        .route("/job/{code}/{what}", post(job_said::said))
}

/// Photos are larger than anything else that people send, and come from where the network is weak.
pub fn uploads() -> Router<Shared> {
    Router::new()
        .route("/job/{code}/photo", post(job_said::photo))
        .layer(DefaultBodyLimit::max(photos::FORM_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, UPLOADED_WITHIN))
}

pub async fn style() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], STYLE)
}

pub async fn script() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], SCRIPT)
}
