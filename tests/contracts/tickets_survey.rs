//! Tests the survey with which an operator checks a ticket system's configuration: what it reports, and that it writes
//! nothing.

use pitlane::adapters::tickets::{RequestTracker, RtConfig, TicketSetupReport};
use pitlane::model::settings::tickets::TicketStatusNames;
use serde_json::{Value, json};

use crate::contracts::tickets_server::{TicketRequest, new_ticket_adapter, start_ticket_server};

/// Mocks Request Tracker 5.0.3 with one queue that has this lifecycle and holds one ticket.
fn mock_request_tracker(
    lifecycle: &'static str,
    status: &'static str,
    transitions: &'static [&'static str],
) -> impl Fn(&TicketRequest) -> Option<(u16, Value)> {
    move |heard| {
        let ours = heard.query_param("query").starts_with("CF.");
        Some(match heard.request_line().as_str() {
            "GET /REST/2.0/rt" => (200, json!({"Version": "5.0.3"})),
            "GET /REST/2.0/queue/Hardware" => (
                200,
                json!({"Name": "Hardware", "Lifecycle": lifecycle, "TicketCustomFields": [{"name": "CorrelationId"}]}),
            ),
            "GET /REST/2.0/tickets" if ours => (200, json!({"items": [], "total": 0})),
            "GET /REST/2.0/tickets" => {
                assert_eq!(heard.query_param("query"), "Queue = 'Hardware'");
                (200, json!({"items": [{"id": "7", "Status": status, "type": "ticket"}], "total": 1}))
            }
            "GET /REST/2.0/ticket/7" => {
                let transitions = transitions.iter().map(|to| json!({"ref": "lifecycle", "from": status, "to": to}));
                let links: Vec<Value> = std::iter::once(json!({"ref": "self"})).chain(transitions).collect();
                (200, json!({"id": 7, "Status": status, "_hyperlinks": links}))
            }
            other => panic!("nothing but reading is expected: {other}"),
        })
    }
}

async fn run_survey(
    statuses: TicketStatusNames,
    answer: impl Fn(&TicketRequest) -> Option<(u16, Value)> + Send + Sync + 'static,
) -> TicketSetupReport {
    let server = start_ticket_server(answer).await;
    let config = RtConfig {
        url: server.url.clone(),
        token: "1-2-3".into(),
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        proxy: None,
        queue: "Hardware".into(),
        field: "CorrelationId".into(),
        requestor: None,
        statuses,
    };
    let report = new_ticket_adapter(RequestTracker::new(config).expect("a good configuration")).diagnose_setup().await;
    let heard = server.requests.lock().expect("unhurt");
    assert!(heard.iter().all(|one| one.method == "GET"), "it reads, and no more: {heard:?}");
    report
}

#[tokio::test]
async fn the_default_lifecycle_passes_the_survey() {
    let report = run_survey(
        TicketStatusNames::request_tracker_defaults(),
        mock_request_tracker("default", "new", &["open", "resolved", "rejected"]),
    )
    .await;
    assert_eq!(report.problems, Vec::<String>::new());
    let saw = report.confirmed.join("\n");
    for words in
        ["answers", "finds nothing of a case that never was", "lifecycle default", "new, open, rejected, resolved"]
    {
        assert!(saw.contains(words), "{words} is not in\n{saw}");
    }
}

#[tokio::test]
async fn a_status_missing_from_the_lifecycle_is_reported() {
    let words = TicketStatusNames { done: vec!["done".into()], ..TicketStatusNames::request_tracker_defaults() };
    let report = run_survey(words, mock_request_tracker("default", "new", &["open"])).await;
    let [first, second] = report.problems.as_slice() else { panic!("{report:?}") };
    assert!(
        first.contains("tickets.statuses.done names \"done\", which the lifecycle default does not have"),
        "{first}"
    );
    // The status that a technician can actually choose is not configured, which is reported too.
    assert!(second.contains("can be \"resolved\", which tickets.statuses does not know"), "{second}");
}

#[tokio::test]
async fn a_custom_lifecycle_is_checked_by_the_statuses_in_use() {
    let report = run_survey(
        TicketStatusNames::request_tracker_defaults(),
        mock_request_tracker("hardware", "waiting", &["open", "resolved"]),
    )
    .await;
    let [lack] = report.problems.as_slice() else { panic!("{report:?}") };
    assert!(lack.contains("\"waiting\", which tickets.statuses does not know; add the word"), "{lack}");
    assert!(
        report.confirmed.iter().any(|line| line.contains("no ticket is \"stalled\" (tickets.statuses.open)")),
        "{report:?}"
    );
}

#[tokio::test]
async fn a_search_that_ignores_its_filter_is_reported() {
    let report = run_survey(TicketStatusNames::request_tracker_defaults(), |heard| {
        let every = json!({"items": [{"id": "7", "Subject": "[pitlane:lab:case-0]", "Status": "new", "Owner": {"id": "Nobody"}, "CustomFields": []}]});
        match heard.request_line().as_str() {
            "GET /REST/2.0/tickets" => Some((200, every)),
            _ => mock_request_tracker("default", "new", &[])(heard),
        }
    })
    .await;
    assert!(report.problems.iter().any(|line| line.contains("finds 1 tickets of a case that never was")), "{report:?}");
}
