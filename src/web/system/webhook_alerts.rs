//! Lists the firing alerts of other monitoring systems, and lets an operator resolve one whose recovery was not
//! reported.

use axum::Form;
use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::record::RecordFilter;
use pitlane_model::roles::AccessRight;
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::webhook::{ReportEffect, ReportedState, WebhookAlert, WebhookAlertList, WebhookReport};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::WebState;
use crate::api::LIST_MAX;
use crate::auth::Caller;
use crate::console::formatting;
use crate::console::forms::render_revision_field;
use crate::console::login::FormSender;
use crate::console::marks::StatusMark;
use crate::error::HttpRefusal;
use crate::json::Json;

#[derive(Deserialize)]
pub(crate) struct AlertToResolve {
    id: String,
}

pub(crate) async fn get_webhook_alerts(
    State(web_state): State<WebState>,
) -> Result<Json<WebhookAlertList>, HttpRefusal> {
    Ok(Json(list_firing_alerts(&web_state).await?))
}

pub(crate) async fn post_alert_resolution(
    State(web_state): State<WebState>,
    caller: Caller,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<Value>, HttpRefusal> {
    let malformed =
        |error| HttpRefusal::Malformed(format!("this names no alert ({error}); write {{\"id\": \"SOURCE:KEY\"}}"));
    let AlertToResolve { id } = serde_json::from_slice(&body?).map_err(malformed)?;
    resolve_alert(&web_state, &caller, &id).await?;
    Ok(Json(json!({"resolved": id})))
}

pub(super) async fn submit_resolve_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(AlertToResolve { id }): Form<AlertToResolve>,
) -> Result<Redirect, HttpRefusal> {
    resolve_alert(&web_state, &caller, &id).await?;
    Ok(Redirect::to(&format!("{}/alerts", web_state.base_path())))
}

async fn list_firing_alerts(web_state: &WebState) -> Result<WebhookAlertList, PortError> {
    let mut alerts: Vec<WebhookAlert> = web_state.records.read_records(RecordFilter::Pending).await?;
    let count = alerts.len();
    alerts.truncate(LIST_MAX);
    Ok(WebhookAlertList { count, alerts })
}

async fn resolve_alert(web_state: &WebState, caller: &Caller, id: &str) -> Result<(), HttpRefusal> {
    let missing = || HttpRefusal::Missing("such firing alert; pitlane alerts --webhook lists their ids".to_owned());
    // No id has such a character, and PostgreSQL would take a NUL for an error.
    if id.contains(is_deceptive_char) {
        return Err(missing());
    }
    if let Some(alert) = web_state.records.find_record::<WebhookAlert>(id.to_owned()).await? {
        caller.require_unchanged(&alert.facts())?;
    }
    let report =
        WebhookReport { id: id.to_owned(), state: ReportedState::ResolvedBy(caller.name.clone()), sequence: None };
    if web_state.store.apply_webhook_report(report, web_state.clock.now()).await? != ReportEffect::Resolved {
        return Err(missing());
    }
    web_state.wake.notify_one();
    tracing::info!(person = %caller.name, "{} resolves the webhook alert {id}", caller.name);
    Ok(())
}

/// The section of the alerts page. It is empty while no such alert fires.
pub(super) async fn render_webhook_alerts(web_state: &WebState, caller: &Caller) -> Html {
    let listed = list_firing_alerts(web_state).await;
    let now = web_state.clock.now();
    let title = html! { h2 { "Reported by other monitoring systems" } };
    html! { section.card { @match &listed {
        Err(why) => { (title) p { (StatusMark::Unknown.render_inline("Not known")) ": " (why.message()) "." } }
        Ok(list) => { @if list.count > 0 {
            (title)
            p.dim { "Each fires until its sender reports the recovery. Resolve one here only if that report was lost." }
            ul.list { @for alert in &list.alerts { @if let Some(firing) = alert.current_firing() { li {
                p.whole { (firing.problem.describe_in_one_line()) }
                small.whole {
                    (alert.id) ", since " (formatting::render_time_and_age(now, firing.since))
                    @if firing.is_unknown { "; the sender cannot check it at present" }
                }
                @if caller.role.has_right(AccessRight::Operate) {
                    form method="post" action={ (web_state.base_path()) "/alerts/resolve" } {
                        input type="hidden" name="id" value=(alert.id);
                        (render_revision_field(&alert.facts()))
                        button.btn { "Resolve" }
                    }
                }
            } } } }
            @if list.count > list.alerts.len() { p.dim { "And " (list.count - list.alerts.len()) " more." } }
        } }
    } } }
}
