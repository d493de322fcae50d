//! Passes every recording of a real Request Tracker through the client, and compares the results with a reviewed table.
//!
//! `rt_recordings.expected` has one line per exchange, `FILE | WHAT`. The test fails on a file without a line, a line
//! without a file, and any difference.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use axum::body::Body;
use axum::http::Request;
use pitlane::adapters::tickets::hook::{self, TicketWebhook};
use pitlane::adapters::tickets::{
    CaseLink, ExternalTicket, NewTicket, RequestTracker, RtConfig, SearchScope, TargetStatus, TicketSystem,
};
use pitlane::model::seen::PortError;
use pitlane::model::settings::tickets::TicketStatusNames;
use reqwest::Url;
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::contracts::tickets_server::{CASE, TicketRequest, sample_work_order, start_ticket_server};

const CORRELATION_ID: &str = "pitlane:lab:1795301125";

fn tests_dir() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests")
}

fn rt_client(url: Url) -> RequestTracker {
    let config = RtConfig {
        url,
        token: "1-2-3".into(),
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        proxy: None,
        queue: "Hardware".into(),
        field: "CorrelationId".into(),
        requestor: Some("pitlane@lab.example".into()),
        statuses: TicketStatusNames::request_tracker_defaults(),
    };
    RequestTracker::new(config).expect("a good configuration")
}

#[tokio::test]
async fn every_recording_gives_what_the_table_expects() {
    let expected = expected_table();
    let mut described = BTreeMap::new();
    for (file, recording) in read_recordings() {
        match file.as_str() {
            "race.json" => {
                for (i, answer) in recording["responses"].as_array().expect("a list").iter().enumerate() {
                    let what =
                        replay_exchange(&file, "POST", "/REST/2.0/ticket", answer[0].clone(), answer[1].clone()).await;
                    described.insert(format!("{file}/{i}"), what);
                }
            }
            "webhooks.json" => {
                for (i, posted) in recording["received"].as_array().expect("a list").iter().enumerate() {
                    described.insert(format!("{file}/{i}"), describe_callback(&posted["body"]).await);
                }
            }
            _ => {
                let asked = &recording["request"];
                let said = &recording["response"];
                let text = |value: &Value| value.as_str().expect("a text").to_owned();
                let method = text(&asked["method"]);
                let path = text(&asked["path"]);
                let what = replay_exchange(&file, &method, &path, said["status"].clone(), said["body"].clone()).await;
                described.insert(file, what);
            }
        }
    }
    let mut wrong = String::new();
    for (file, described) in &described {
        if expected.get(file) != Some(described) {
            wrong += &format!("{file} | {described}\n");
        }
    }
    for file in expected.keys().filter(|file| !described.contains_key(*file)) {
        wrong += &format!("{file} is in the table, but there is no such recording\n");
    }
    assert!(wrong.is_empty(), "the table does not agree with what the client made of these:\n{wrong}");
}

/// Makes the client call that matches the recorded request, and serves it the recorded response. Any other request gets
/// a healthy response.
async fn replay_exchange(file: &str, method: &str, path: &str, status: Value, body: Value) -> String {
    let path = path.split('?').next().unwrap_or_default().to_owned();
    let kind = format!("{method} {}", path.trim_start_matches("/REST/2.0/").trim_end_matches(char::is_numeric));
    let status = u16::try_from(status.as_u64().expect("a status")).expect("a status");
    let recorded = (status, body);
    // The client never sends some of these requests, so their responses go to the closest call that it does make.
    let wanted = match kind.as_str() {
        "POST tickets" => "GET /REST/2.0/tickets".to_owned(),
        "POST ticket/1/correspond" => "POST /REST/2.0/ticket/1/comment".to_owned(),
        "GET ticket/1/history" => "GET /REST/2.0/ticket/1/attachments".to_owned(),
        "PUT ticket/2/merge" => "PUT /REST/2.0/ticket/1".to_owned(),
        _ => format!("{method} {path}"),
    };
    let server = start_ticket_server(move |heard: &TicketRequest| {
        Some(if heard.request_line() == wanted { recorded.clone() } else { healthy_response(heard) })
    })
    .await;
    let desk = rt_client(server.url.clone());
    let number = path.rsplit('/').find(|part| part.parse::<u64>().is_ok()).unwrap_or("1").to_owned();
    let id = match file {
        "32-find-quote.json" => format!("{CORRELATION_ID}:it's"),
        "33-race-find.json" => format!("{CORRELATION_ID}:race"),
        _ => CORRELATION_ID.to_owned(),
    };
    let paper = sample_work_order();
    let said = match kind.as_str() {
        "GET rt" => desk.find_configuration_problems().await.join("; "),
        "GET tickets" | "POST tickets" => describe_result(
            desk.find_tickets(&id, SearchScope::FieldAndTitle)
                .await
                .map(|all| all.iter().map(describe_ticket).collect()),
        ),
        "POST ticket" => {
            let title = format!("{} [{id}]", paper.title);
            let paper = NewTicket { id: &id, case: CASE, title, body: id.clone(), order: &paper };
            describe_result(desk.create_ticket(&paper).await.map(|number| vec![format!("created {number}")]))
        }
        "GET ticket/" => describe_result(desk.read_ticket(&number, &id).await.map(|one| vec![describe_ticket(&one)])),
        "GET ticket/1/history" => {
            describe_result(desk.has_comment("1", "pitlane x").await.map(|said| vec![format!("said: {said}")]))
        }
        _ if method == "PUT" => {
            describe_result(desk.set_status("1", TargetStatus::Closed, "").await.map(|()| vec!["accepted".to_owned()]))
        }
        _ => describe_result(desk.add_comment("1", "pitlane x", "a word").await.map(|()| vec!["accepted".to_owned()])),
    };
    if said.is_empty() { "well".to_owned() } else { said }
}

/// Returns the response of a healthy Request Tracker.
fn healthy_response(heard: &TicketRequest) -> (u16, Value) {
    match heard.request_line().as_str() {
        "GET /REST/2.0/rt" => (200, json!({"Version": "5.0.3"})),
        "GET /REST/2.0/queue/Hardware" => (200, json!({"TicketCustomFields": [{"name": "CorrelationId"}]})),
        _ => (200, json!({"id": 1, "Subject": "s", "Status": "open", "Owner": {"id": "Nobody"}, "CustomFields": []})),
    }
}

fn describe_ticket(ticket: &ExternalTicket) -> String {
    let id = if ticket.case_link == CaseLink::Id { "carries the id" } else { "without the id" };
    let owner = ticket.owner.as_deref().unwrap_or("nobody");
    let pitlane::adapters::tickets::TicketStatus::Known(status) = ticket.status else { panic!("{}", ticket.status) };
    format!("{} {status:?} {id}, {owner}", ticket.name)
}

fn describe_result(said: Result<Vec<String>, pitlane::adapters::tickets::TicketError>) -> String {
    match said {
        Ok(all) if all.is_empty() => "none".to_owned(),
        Ok(all) => all.join("; "),
        Err(error) => PortError::from(error).to_string(),
    }
}

/// Posts a callback with valid and invalid secrets and describes the results. A valid one wakes the loop, whatever its
/// body says.
async fn describe_callback(body: &Value) -> String {
    let wakes = Arc::new(AtomicUsize::new(0));
    let counter = wakes.clone();
    let secret = "0123456789abcdef";
    let router = hook::webhook_router(TicketWebhook::new(
        secret,
        Arc::new(move || {
            counter.fetch_add(1, SeqCst);
        }),
    ));
    let post = async |path: &str, bearer: &str| {
        let request = Request::post(path).header("authorization", bearer).body(Body::from(body.to_string()));
        let answer = router.clone().oneshot(request.expect("a request")).await.expect("an answer");
        answer.status().as_u16()
    };
    let with = post(&format!("/tickets/hook/{secret}"), "").await;
    let bearer = post("/tickets/hook", &format!("Bearer {secret}")).await;
    let strange = post("/tickets/hook/0123456789abcdeF", "").await;
    let without = post("/tickets/hook", "").await;
    let rang = wakes.load(SeqCst);
    format!("path {with}, bearer {bearer}, strange {strange}, without {without}; rang {rang} times")
}

fn expected_table() -> BTreeMap<String, String> {
    let text = fs::read_to_string(tests_dir().join("contracts/rt_recordings.expected")).expect("the table");
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let pairs = lines.map(|line| line.split_once(" | ").unwrap_or_else(|| panic!("no ' | ' in {line:?}")));
    pairs.map(|(file, what)| (file.to_owned(), what.to_owned())).collect()
}

fn read_recordings() -> BTreeMap<String, Value> {
    let folder = fs::read_dir(tests_dir().join("data/rt")).expect("the recordings");
    let files = folder.map(|entry| entry.expect("an entry").path());
    let files = files.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
    files
        .map(|path| {
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            let recording = serde_json::from_slice(&fs::read(&path).expect("readable"));
            (name, recording.expect("recordings are JSON"))
        })
        .collect()
}
