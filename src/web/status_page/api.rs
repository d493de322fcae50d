//! The operators' API for publishing and withdrawing posts on the status page, and for handing over the shift. All are
//! stored immediately without a turn, so they also work while the cluster cannot be observed.

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::http::HeaderMap;
use pitlane_model::api::status_page::StatusPageView;
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::status_page::{
    ID_BYTES, OperatorShift, PostDraft, ShiftDraft, StatusPageData, StatusPageSettings, StatusPost, StatusWithdrawal,
    WithdrawalDraft, find_names_in_text,
};
use pitlane_model::text::words::format_list;
use pitlane_ports::random_hex;
use pitlane_readers::FromJson;
use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::json::Json;
use crate::requests::parse_idempotency_key;

const SHIFTS_SHOWN: usize = 10;
const WITHDRAWALS_SHOWN: usize = 10;

type RequestBody = Result<Bytes, BytesRejection>;

pub(crate) async fn get_status_page(State(web_state): State<WebState>) -> Result<Json<StatusPageView>, HttpRefusal> {
    load_status_page_view(&web_state).await.map(Json)
}

pub(crate) async fn post_status_update(
    State(web_state): State<WebState>,
    caller: Caller,
    headers: HeaderMap,
    body: RequestBody,
) -> Result<Json<StatusPost>, HttpRefusal> {
    let draft = parse_json_body(body, r#"{"say": "known", "next": "15m"}"#)?;
    publish_post(&web_state, &caller, &draft, parse_idempotency_key(&headers)?).await.map(Json)
}

/// Answers with the post that the draft would become. It has a route of its own: a version that did not know a parameter
/// for it would publish the post.
pub(crate) async fn preview_status_update(
    State(web_state): State<WebState>,
    caller: Caller,
    body: RequestBody,
) -> Result<Json<StatusPost>, HttpRefusal> {
    let draft = parse_json_body(body, r#"{"say": "known", "next": "15m"}"#)?;
    validate_post(&web_state, &caller, &draft, random_hex::<ID_BYTES>()).await.map(Json)
}

pub(crate) async fn post_withdrawal(
    State(web_state): State<WebState>,
    caller: Caller,
    body: RequestBody,
) -> Result<Json<StatusWithdrawal>, HttpRefusal> {
    let draft = parse_json_body(body, r#"{"id": "ID", "reason": "TEXT"}"#)?;
    withdraw_posts(&web_state, &caller, &draft).await.map(Json)
}

pub(crate) async fn post_shift_change(
    State(web_state): State<WebState>,
    caller: Caller,
    headers: HeaderMap,
    body: RequestBody,
) -> Result<Json<OperatorShift>, HttpRefusal> {
    let draft = parse_json_body(body, r#"{"lead": "NAME", "note": "TEXT"}"#)?;
    hand_over_shift(&web_state, &caller, &draft, parse_idempotency_key(&headers)?).await.map(Json)
}

pub(crate) async fn import_posts_from_static_copy(
    State(web_state): State<WebState>,
    caller: Caller,
    body: RequestBody,
) -> Result<Json<Value>, HttpRefusal> {
    require_page_settings(&web_state)?;
    let posts: Vec<StatusPost> = parse_json_body(body, "the list `posts` of a copy's state.json")?;
    let numbered = |(n, post): (usize, &StatusPost)| {
        post.validation_errors().into_iter().map(move |why| format!("post {n}: {why}"))
    };
    let mistakes: Vec<String> = (1..).zip(&posts).flat_map(numbered).collect();
    if !mistakes.is_empty() {
        return Err(malformed_error(mistakes));
    }
    Ok(Json(json!({"added": merge_posts(&web_state, &caller, posts).await?})))
}

/// Stores those of the validated `posts` that are new, and returns their number.
pub(super) async fn merge_posts(
    web_state: &WebState,
    caller: &Caller,
    posts: Vec<StatusPost>,
) -> Result<usize, HttpRefusal> {
    let added = web_state.records.import_new_status_posts(posts).await?;
    web_state.status_page.changed.notify_one();
    tracing::info!(person = %caller.name, "{} merges {added} posts into the status page", caller.name);
    Ok(added)
}

pub(crate) async fn load_status_page_view(web_state: &WebState) -> Result<StatusPageView, HttpRefusal> {
    let site = web_state.records.load_status_page(require_page_settings(web_state)?, web_state.clock.now()).await?;
    let mut shifts: Vec<OperatorShift> = web_state.records.read_records(RecordFilter::All).await?;
    shifts.sort_by_key(|shift| std::cmp::Reverse(shift.at));
    shifts.truncate(SHIFTS_SHOWN);
    let mut withdrawals: Vec<StatusWithdrawal> = web_state.records.read_records(RecordFilter::All).await?;
    withdrawals.sort_by_key(|withdrawal| std::cmp::Reverse(withdrawal.at));
    withdrawals.truncate(WITHDRAWALS_SHOWN);
    let copy = web_state.status_page.copy.borrow().clone();
    Ok(StatusPageView { now: web_state.clock.now(), site, shifts, copy, withdrawals })
}

pub(crate) async fn publish_post(
    web_state: &WebState,
    caller: &Caller,
    draft: &PostDraft,
    idempotency_key: Option<&str>,
) -> Result<StatusPost, HttpRefusal> {
    require_page_settings(web_state)?;
    let id = idempotent_record_id(caller, draft, idempotency_key);
    if let Some(stored) = web_state.records.find_record(id.clone()).await? {
        return Ok(stored);
    }
    let post = validate_post(web_state, caller, draft, id).await?;
    store_status_record(web_state, caller, StatusPost { by: Some(caller.name.clone()), ..post }).await
}

/// Turns the draft into a post, and stores nothing.
pub(super) async fn validate_post(
    web_state: &WebState,
    caller: &Caller,
    draft: &PostDraft,
    id: String,
) -> Result<StatusPost, HttpRefusal> {
    let now = web_state.clock.now();
    let site = web_state.records.load_status_page(require_page_settings(web_state)?, now).await?;
    let title = draft.title.as_ref().filter(|title| !site.posts.iter().any(|post| post.title.as_ref() == Some(title)));
    let written =
        format!("{} {} {}", title.map_or("", String::as_str), draft.text, draft.lead.as_deref().unwrap_or_default());
    let names = if draft.allow_names { None } else { find_leaked_names(web_state, &written).await };
    let remedy = "leave it out, or allow names (--allow-names) if it is an ordinary word here";
    let names = names.map(|names| format!("text: it names {names}; {remedy}"));
    // Looking for names may have taken seconds, in which somebody else may have posted.
    let site = web_state.records.load_status_page(require_page_settings(web_state)?, now).await?;
    // This comes before the mistakes, because a form with mistakes is shown again with the current revision.
    require_unchanged_incident(web_state, caller, &site, draft.named_post()).await?;
    match (draft.validate_into_post(&site, id, now), names) {
        (Ok(post), None) => Ok(post),
        (post, names) => Err(malformed_error(post.err().into_iter().flatten().chain(names).collect())),
    }
}

async fn require_unchanged_incident(
    web_state: &WebState,
    caller: &Caller,
    site: &StatusPageData,
    post_id: Option<&str>,
) -> Result<(), HttpRefusal> {
    let Some(incident) = post_id.and_then(|id| site.find_incident_of_post(id)) else { return Ok(()) };
    let newest: Option<StatusPost> = web_state.records.find_record(incident.latest.key()).await?;
    caller.require_unchanged(&site.facts_of_incident(&incident, newest.and_then(|post| post.by).as_ref()))
}

/// Withdraws an incident or a post. A repeated request answers with the first withdrawal.
pub(super) async fn withdraw_posts(
    web_state: &WebState,
    caller: &Caller,
    draft: &WithdrawalDraft,
) -> Result<StatusWithdrawal, HttpRefusal> {
    let now = web_state.clock.now();
    let site = web_state.records.load_status_page(require_page_settings(web_state)?, now).await?;
    let withdrawal = draft.to_withdrawal(&site, Some(caller.name.clone()), now);
    if withdrawal.is_ok() {
        require_unchanged_incident(web_state, caller, &site, Some(&draft.id)).await?;
    }
    if let Ok(new) = &withdrawal
        && web_state.records.compare_and_write_record(None, new.to_write()).await?
    {
        web_state.status_page.changed.notify_one();
        tracing::info!(person = %caller.name, "{} withdraws {}: {}", caller.name, new.describe_subject(), new.reason);
    }
    let stored: Vec<StatusWithdrawal> = web_state.records.read_records(RecordFilter::All).await?;
    let stored = stored.into_iter().find(|stored| stored.id == draft.id);
    stored.map_or(withdrawal, Ok).map_err(malformed_error)
}

pub(crate) async fn hand_over_shift(
    web_state: &WebState,
    caller: &Caller,
    draft: &ShiftDraft,
    idempotency_key: Option<&str>,
) -> Result<OperatorShift, HttpRefusal> {
    require_page_settings(web_state)?;
    let shift = draft
        .to_shift(idempotent_record_id(caller, draft, idempotency_key), caller.name.clone(), web_state.clock.now())
        .map_err(malformed_error)?;
    if let Some(names) = find_leaked_names(web_state, &shift.lead).await {
        return Err(HttpRefusal::Malformed(format!(
            "lead: it names {names}, and every post shows it; write a person's name"
        )));
    }
    match web_state.records.find_record(shift.key()).await? {
        Some(stored) => Ok(stored),
        None => store_status_record(web_state, caller, shift).await,
    }
}

async fn store_status_record<R: Record + FromJson>(
    web_state: &WebState,
    caller: &Caller,
    record: R,
) -> Result<R, HttpRefusal> {
    let write = record.to_write();
    web_state.records.write_records(vec![write]).await?;
    web_state.status_page.changed.notify_one();
    tracing::info!(person = %caller.name, "{} writes {} {}", caller.name, R::KIND, record.key());
    Ok(record)
}

/// Describes the nodes, guests and customers that `text` names, if there are any.
async fn find_leaked_names(web_state: &WebState, text: &str) -> Option<String> {
    // Wait only briefly for the customer list: it may be affected by the outage that this post reports.
    let customers = async { web_state.require_letter_ports().ok()?.customers.load_customers().await.ok() };
    let customers = tokio::time::timeout(std::time::Duration::from_secs(2), customers).await.ok().flatten();
    let snapshot = web_state.last_turn.borrow().clone();
    let mut names: Vec<&str> = snapshot.state.cases.iter().map(|case| case.node.as_str()).collect();
    let last_seen = snapshot.last_seen.as_ref().map(|last| &last.cluster);
    for cluster in snapshot.observed.pve.first.last_value().into_iter().chain(last_seen) {
        names.extend(cluster.nodes.keys().map(|node| node.as_str()));
        names.extend(cluster.guests.values().map(|guest| guest.name.as_str()));
    }
    for customer in customers.iter().flat_map(|list| list.customers.values()) {
        names.extend([customer.id.as_str(), &customer.name]);
    }
    let found = find_names_in_text(text, names);
    (!found.is_empty()).then(|| format!("a node, a guest or a customer ({})", format_list(found)))
}

fn require_page_settings(web_state: &WebState) -> Result<StatusPageSettings, HttpRefusal> {
    let missing =
        "status page; add the section `public` to the configuration and restart pitlane (docs/how-to/status-page.md)";
    web_state.status_page.settings.borrow().clone().ok_or_else(|| HttpRefusal::Missing(missing.to_owned()))
}

/// Derives a record's ID from caller, idempotency key and draft, so that a repeated request writes once. Without a key
/// the ID is random.
fn idempotent_record_id(caller: &Caller, draft: &impl Serialize, idempotency_key: Option<&str>) -> String {
    let Some(idempotency_key) = idempotency_key else { return random_hex::<ID_BYTES>() };
    let hash = Sha256::digest(json!([caller.name, idempotency_key, draft]).to_string());
    hex::encode(&hash[..ID_BYTES])
}

pub(crate) fn parse_json_body<T: FromJson>(body: RequestBody, example: &str) -> Result<T, HttpRefusal> {
    T::from_json(&body?)
        .map_err(|why| HttpRefusal::Malformed(format!("the body cannot be read ({why}); send for example {example}")))
}

fn malformed_error(mistakes: Vec<String>) -> HttpRefusal {
    HttpRefusal::Malformed(mistakes.join("\n"))
}
