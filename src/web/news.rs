//! The operators' side of the status page: posts and shifts. They are stored at once and need no turn, so they also work
//! while the cluster cannot be seen.

use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::http::HeaderMap;
use pitlane_model::hex;
use pitlane_model::news::{Draft, ID_BYTES, NewsView, PageSettings, Post, Shift, ShiftDraft, names_in};
use pitlane_model::record::{Record, Select};
use pitlane_model::words::list;
use pitlane_ports::random_hex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::Shared;
use super::auth::Who;
use super::error::Refusal;
use super::requests::idempotency_key;

const SHIFTS_SHOWN: usize = 10;

type Body = Result<Bytes, BytesRejection>;

pub async fn news(State(shared): State<Shared>) -> Result<Json<NewsView>, Refusal> {
    view(&shared).await.map(Json)
}

pub async fn post(
    State(shared): State<Shared>,
    who: Who,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Post>, Refusal> {
    let draft = read(body, r#"{"say": "known", "next": "15m"}"#)?;
    publish(&shared, &who, &draft, idempotency_key(&headers)?).await.map(Json)
}

pub async fn shift(
    State(shared): State<Shared>,
    who: Who,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Shift>, Refusal> {
    let draft = read(body, r#"{"lead": "NAME", "note": "TEXT"}"#)?;
    hand_over(&shared, &who, &draft, idempotency_key(&headers)?).await.map(Json)
}

pub async fn merge(State(shared): State<Shared>, who: Who, body: Body) -> Result<Json<Value>, Refusal> {
    settings(&shared)?;
    let posts: Vec<Post> = read(body, "the list `posts` of a copy's state.json")?;
    let numbered =
        |(n, post): (usize, &Post)| post.mistakes().into_iter().map(move |why| format!("post {n}: {why}"));
    let mistakes: Vec<String> = (1..).zip(&posts).flat_map(numbered).collect();
    if !mistakes.is_empty() {
        return Err(malformed(mistakes));
    }
    let added = shared.records.merge_posts(posts).await?;
    shared.status_page.changed.notify_one();
    tracing::info!(person = %who.name, "{} merges {added} posts into the status page", who.name);
    Ok(Json(json!({"added": added})))
}

pub async fn view(shared: &Shared) -> Result<NewsView, Refusal> {
    let site = shared.records.site(settings(shared)?, shared.clock.now()).await?;
    let mut shifts: Vec<Shift> = shared.records.read(Select::All).await?;
    shifts.sort_by_key(|shift| std::cmp::Reverse(shift.at));
    shifts.truncate(SHIFTS_SHOWN);
    Ok(NewsView { now: shared.clock.now(), site, shifts, copy: shared.status_page.copy.borrow().clone() })
}

pub async fn publish(shared: &Shared, who: &Who, draft: &Draft, key: Option<&str>) -> Result<Post, Refusal> {
    let (id, now) = (id(who, draft, key), shared.clock.now());
    let site = shared.records.site(settings(shared)?, now).await?;
    if let Some(stored) = shared.records.get(id.clone()).await? {
        return Ok(stored);
    }
    let title = draft
        .title
        .as_ref()
        .filter(|title| !site.posts.iter().any(|post| post.title.as_ref() == Some(title)));
    let written = format!("{} {}", title.map_or("", String::as_str), draft.text);
    let names = if draft.allow_names { None } else { private_names(shared, &written).await };
    match (draft.post(&site, id, now), names) {
        (Ok(post), None) => store(shared, who, Post { by: Some(who.name.clone()), ..post }).await,
        (post, names) => Err(malformed(post.err().into_iter().flatten().chain(names).collect())),
    }
}

pub async fn hand_over(
    shared: &Shared,
    who: &Who,
    draft: &ShiftDraft,
    key: Option<&str>,
) -> Result<Shift, Refusal> {
    settings(shared)?;
    let shift = draft.shift(id(who, draft, key), who.name.clone(), shared.clock.now()).map_err(malformed)?;
    match shared.records.get(shift.key()).await? {
        Some(stored) => Ok(stored),
        None => store(shared, who, shift).await,
    }
}

async fn store<R: Record>(shared: &Shared, who: &Who, record: R) -> Result<R, Refusal> {
    let write = record.put();
    shared.records.write(vec![write]).await?;
    shared.status_page.changed.notify_one();
    tracing::info!(person = %who.name, "{} writes {} {}", who.name, R::KIND, record.key());
    Ok(record)
}

/// The mistake, if the text names what the public must not know.
async fn private_names(shared: &Shared, text: &str) -> Option<String> {
    // News of an outage do not wait long for the list of customers: it may be part of the outage.
    let customers = async { shared.mailing().ok()?.customers.list().await.ok() };
    let customers = tokio::time::timeout(std::time::Duration::from_secs(2), customers).await.ok().flatten();
    let shown = shared.shown.borrow().clone();
    let mut names: Vec<&str> = shown.state.cases.iter().map(|case| case.node.as_str()).collect();
    let last_seen = shown.last_seen.as_ref().map(|last| &last.cluster);
    for cluster in shown.observed.pve.first.any_age().into_iter().chain(last_seen) {
        names.extend(cluster.nodes.keys().map(|node| node.as_str()));
        names.extend(cluster.guests.values().map(|guest| guest.name.as_str()));
    }
    for customer in customers.iter().flat_map(|list| list.customers.values()) {
        names.extend([customer.id.as_str(), &customer.name]);
    }
    let found = names_in(text, names);
    let remedy = "leave it out, or allow names (--allow-names) if it is an ordinary word here";
    (!found.is_empty())
        .then(|| format!("text: it names a node, a guest or a customer ({}); {remedy}", list(found)))
}

fn settings(shared: &Shared) -> Result<PageSettings, Refusal> {
    let missing = "status page; add the section `public` to the configuration and restart pitlane (docs/STATUS-PAGE.md)";
    shared.status_page.settings.borrow().clone().ok_or_else(|| Refusal::Missing(missing.to_owned()))
}

/// The same person with the same key and draft writes once.
fn id(who: &Who, draft: &impl Serialize, key: Option<&str>) -> String {
    let Some(key) = key else { return random_hex::<ID_BYTES>() };
    let hash = Sha256::digest(json!([who.name, key, draft]).to_string());
    hex::encode(&hash[..ID_BYTES])
}

pub fn read<T: DeserializeOwned>(body: Body, example: &str) -> Result<T, Refusal> {
    serde_json::from_slice(&body?).map_err(|why| {
        Refusal::Malformed(format!("the body cannot be read ({why}); send for example {example}"))
    })
}

fn malformed(mistakes: Vec<String>) -> Refusal {
    Refusal::Malformed(mistakes.join("\n"))
}
