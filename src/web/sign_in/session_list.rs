//! Lists and revokes sessions, by API and on a page. Everybody may do so with their own. Those of others need the right
//! to operate all clusters, because a session is valid in all of them.

use axum::Form;
use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::extract::{FromRef, State};
use axum::http::HeaderMap;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::api::sessions::{SessionSelector, SessionSummary};
use pitlane_model::people::PersonMatch;
use pitlane_model::roles::AccessRight::{Operate, View};
use pitlane_readers::FromJson;
use serde::Deserialize;

use super::cookies::session_secret;
use super::session::{SessionEnd, StoredSession, sha256_hex};
use crate::WebState;
use crate::access_table::AccessGate;
use crate::access_table::RouteAccess::{Api, Page};
use crate::auth::Caller;
use crate::console::formatting::render_time;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::json::Json;
use crate::routes::Routes;

/// All routes but the page itself, whose layout differs between a cluster and a fleet.
pub(super) fn session_routes<S>() -> Routes<S>
where
    S: Clone + Send + Sync + 'static,
    AccessGate: FromRef<S>,
{
    Routes::new()
        .get("/api/v1/sessions", Api(View), get_sessions)
        .post("/api/v1/sessions/revoke", Api(View), post_revocation)
        .post("/sessions/revoke", Page(View), submit_revoke_form)
}

fn may_manage_all_sessions(caller: &Caller) -> bool {
    caller.role.has_right(Operate) && caller.clusters.is_none()
}

async fn visible_sessions(
    gate: &AccessGate,
    caller: &Caller,
) -> Result<Vec<(StoredSession, SessionSummary)>, HttpRefusal> {
    let mut sessions = gate.sign_in.list_sessions(&gate.access).await?;
    sessions.retain(|(_, summary)| may_manage_all_sessions(caller) || summary.person == caller.name);
    Ok(sessions)
}

/// Ends the selected sessions and returns them.
async fn revoke_sessions(
    gate: &AccessGate,
    caller: &Caller,
    selector: &SessionSelector,
) -> Result<Vec<SessionSummary>, HttpRefusal> {
    let mut selected = visible_sessions(gate, caller).await?;
    selected.retain(|(_, summary)| match selector {
        SessionSelector::Id(id) => summary.id == *id,
        SessionSelector::Person(name) => {
            gate.sign_in.people.compare(&summary.person, &name.as_str().into()) == PersonMatch::Same
        }
    });
    if selected.is_empty() {
        // The refusal is the same whether or not the session exists, so it tells nothing about other people.
        if !caller.role.has_right(Operate) {
            return Err(HttpRefusal::NotAllowed { role: caller.role.name(), needs: Operate.lowest_role().name() });
        }
        return Err(HttpRefusal::Missing(
            "such running session that you may revoke; pitlane session list shows those that you may".to_owned(),
        ));
    }
    let (stored, summaries): (Vec<_>, Vec<_>) = selected.into_iter().unzip();
    gate.sign_in.end_sessions(&stored, SessionEnd::Revoked).await?;
    for SessionSummary { id, person, .. } in &summaries {
        tracing::info!(person = %caller.name, "{} revokes session {id} of {person}", caller.name);
    }
    Ok(summaries)
}

async fn get_sessions(
    State(gate): State<AccessGate>,
    caller: Caller,
) -> Result<Json<Vec<SessionSummary>>, HttpRefusal> {
    Ok(Json(visible_sessions(&gate, &caller).await?.into_iter().map(|(_, summary)| summary).collect()))
}

async fn post_revocation(
    State(gate): State<AccessGate>,
    caller: Caller,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<Vec<SessionSummary>>, HttpRefusal> {
    let selector = SessionSelector::from_json(&body?).map_err(|error| {
        HttpRefusal::Malformed(format!(
            "this selects no session ({error}); write {{\"id\": \"ID\"}} or {{\"person\": \"NAME\"}}"
        ))
    })?;
    revoke_sessions(&gate, &caller, &selector).await.map(Json)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RevokeForm {
    id: String,
}

async fn submit_revoke_form(
    State(gate): State<AccessGate>,
    FormSender(caller): FormSender,
    Form(form): Form<RevokeForm>,
) -> Result<Redirect, HttpRefusal> {
    revoke_sessions(&gate, &caller, &SessionSelector::Id(form.id)).await?;
    Ok(Redirect::to(&format!("{}/sessions", gate.base_path())))
}

pub(crate) async fn show_session_page(
    State(web_state): State<WebState>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Html, HttpRefusal> {
    let main = render_session_list(&web_state.access_gate(), &caller, &headers).await?;
    Ok(render_page(&web_state, &caller, &PageMeta { title: "Sessions", tab: NavTab::None }, main))
}

pub(crate) async fn render_session_list(
    gate: &AccessGate,
    caller: &Caller,
    headers: &HeaderMap,
) -> Result<Html, HttpRefusal> {
    let sessions = visible_sessions(gate, caller).await?;
    let now = gate.sign_in.clock.now();
    let own_key = session_secret(headers).map(sha256_hex);
    Ok(html! {
        h1 { @if may_manage_all_sessions(caller) { "Sessions" } @else { "Your sessions" } }
        section.card {
            @if sessions.is_empty() { p { "There is no session. A certificate needs none." } } @else { table.stack {
                thead { tr { @for title in ["Person", "Login", "Role", "Signed in", "Ends", "Action"] { th scope="col" { (title) } } } }
                tbody { @for (stored, session) in &sessions { tr {
                    th scope="row" { (session.person) @if own_key.as_ref() == Some(&stored.secret_sha256) { " " small { "this browser" } } }
                    td { (session.login) }
                    td { (session.role.name()) }
                    td { (render_time(now, session.started_at)) " from " (session.address) }
                    td { "until " (render_time(now, session.expires_at)) }
                    td { form method="post" action={ (gate.base_path()) "/sessions/revoke" } {
                        input type="hidden" name="id" value=(session.id);
                        button.btn aria-label={ "Revoke session " (session.id) " of " (session.person) } { "Revoke" }
                    } }
                } } }
            } }
            p.dim { "Whoever loses a session can sign in again. To keep somebody out, remove their token or their account's role." }
        }
    })
}
