//! Runs the real program while connections to Alertmanager and the ticket system hang, trickle, break or are refused;
//! the cluster stays reachable. Neither failure may delay the drain or stall the loop. An undelivered work order stays
//! owed, and is created once when the ticket system is back.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::http::{Method, StatusCode, Uri};
use serde_json::{Value, json};

use crate::end_to_end::host_failures::{start_drain, twelve_guest_cluster};
use crate::end_to_end::proxy::{FAULTY_MODES, FaultProxy, ProxyMode};
use crate::end_to_end::site::TestSite;

const LONG_TIMEOUT: Duration = Duration::from_secs(240);
/// Enough for a turn in which both services hang until their deadlines, on two busy cores.
const TURN_TIMEOUT: Duration = Duration::from_secs(40);

/// Mocks an Alertmanager without alerts and a Request Tracker with one queue. Responses are padded so that the proxy
/// can cut them off.
#[derive(Clone)]
struct MockServices {
    address: SocketAddr,
    tickets: Arc<Mutex<Vec<Value>>>,
}

impl MockServices {
    async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let mocks = Self { address: listener.local_addr().expect("bound"), tickets: Arc::default() };
        let desk = mocks.clone();
        let router = Router::new().fallback(async move |method: Method, uri: Uri, body: Bytes| {
            let said = desk.handle_request(&method, uri.path(), &serde_json::from_slice(&body).unwrap_or_default());
            let status = if said.is_null() { StatusCode::NOT_FOUND } else { StatusCode::OK };
            (status, format!("{said}{}", " ".repeat(4_000)))
        });
        tokio::spawn(async move { axum::serve(listener, router).await });
        mocks
    }

    fn handle_request(&self, method: &Method, path: &str, asked: &Value) -> Value {
        let mut tickets = self.tickets.lock().expect("unhurt");
        let path = path.trim_start_matches("/REST/2.0/");
        let number = || path.split('/').nth(1).and_then(|n| n.parse::<usize>().ok()).unwrap_or_default();
        match (method.as_str(), path) {
            ("GET", "/api/v2/alerts" | "/api/v2/silences") => json!([]),
            ("GET", "rt") => json!({"Version": "5.0.3"}),
            ("GET", "queue/Hardware") => {
                json!({"Name": "Hardware", "Lifecycle": "default", "TicketCustomFields": [{"name": "CorrelationId"}]})
            }
            // The test has one cluster and one case, so every search returns all tickets.
            ("GET", "tickets") => json!({"items": *tickets, "total": tickets.len()}),
            ("POST", "ticket") => {
                let id = tickets.len() + 1;
                let field = json!([{"name": "CorrelationId", "values": [asked["CustomFields"]["CorrelationId"]]}]);
                tickets.push(json!({"id": id, "Subject": asked["Subject"], "Status": "new", "Owner": "Nobody",
                                    "CustomFields": field}));
                json!({"id": id})
            }
            ("GET", path) if path.ends_with("/attachments") => json!({"items": []}),
            ("POST", path) if path.ends_with("/comment") => json!(["Comments added"]),
            ("GET", _) => tickets.get(number().wrapping_sub(1)).cloned().unwrap_or_default(),
            ("PUT", _) => match tickets.get_mut(number().wrapping_sub(1)) {
                Some(ticket) => {
                    for (name, value) in asked.as_object().into_iter().flatten() {
                        if ticket[name].is_string() {
                            ticket[name] = value.clone();
                        }
                    }
                    json!(["changed"])
                }
                None => Value::Null,
            },
            _ => Value::Null,
        }
    }

    /// The subject and status of every ticket.
    fn list_tickets(&self) -> Vec<(String, String)> {
        let text = |value: &Value| value.as_str().unwrap_or("?").to_owned();
        let tickets = self.tickets.lock().expect("unhurt");
        tickets.iter().map(|ticket| (text(&ticket["Subject"]), text(&ticket["Status"]))).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_unreachable_services_delay_no_drain_and_the_ticket_is_created_once() {
    let mocks = MockServices::start().await;
    let alarms = FaultProxy::in_front_of(mocks.address).await;
    let tickets = FaultProxy::in_front_of(mocks.address).await;
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    site.write_file("robot", "1-2-3\n");
    let sources = format!(
        "name: lab\nalertmanager: {{urls: [\"http://{}\"]}}\ntickets: {{kind: rt, url: \"http://{}\", token_file: robot, queue: \
         Hardware, poll: 5s}}\n",
        alarms.address, tickets.address
    );
    start_drain(&mut site, &sources).await;
    for proxy in [&alarms, &tickets] {
        proxy.set_mode(ProxyMode::Blackhole);
    }
    let view = site.wait_for_phase(1, "handed-over", LONG_TIMEOUT).await;
    assert_eq!(site.displaced_guests().len(), 12, "{:?}", site.displaced_guests());
    assert!(view["case"]["owed"]["work_order"].is_object(), "owed, though nobody hears it: {view}");

    for fault in FAULTY_MODES {
        for proxy in [&alarms, &tickets] {
            proxy.set_mode(fault);
        }
        wait_for_two_more_turns(&site, fault).await;
        assert_eq!(site.api.safety_violation(), None, "{fault:?}\n{}", site.log_tail());
    }
    // A request whose response was cut off may have created the ticket, but never a second one.
    assert!(mocks.list_tickets().len() <= 1, "{:?}", mocks.list_tickets());
    assert!(site.log_tail().contains("Request Tracker"), "it is named:\n{}", site.log_tail());

    let metrics = site.api_get("/metrics").await.unwrap_or_default();
    let unseen = |line: &str| {
        line.starts_with("pitlane_looks_total{") && line.contains("\"alarms\"") && !line.contains("\"ok\"")
    };
    assert!(
        metrics.as_str().unwrap_or_default().lines().any(unseen),
        "a look that failed is counted as one: {metrics}"
    );

    for proxy in [&alarms, &tickets] {
        proxy.set_mode(ProxyMode::Forward);
    }
    let one = |tickets: &Vec<(String, String)>| tickets.len() == 1;
    site.wait_until("the work order is delivered", LONG_TIMEOUT, async || mocks.list_tickets(), one).await;
    let said = site.run_cli("tom", &["done", "1", "--note", "cleaned", "--wait"]).await;
    assert_eq!(said.code, 0, "{said:?}\n{}", site.log_tail());

    let closed = |tickets: &Vec<(String, String)>| tickets.len() == 1 && tickets[0].1 == "resolved";
    site.wait_until("the ticket is closed, the only one", LONG_TIMEOUT, async || mocks.list_tickets(), closed).await;
    assert_eq!(site.api.safety_violation(), None, "{}", site.log_tail());
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    assert_eq!(site.run_cli("bob", &["--json", "owed"]).await.out.trim(), "[]");
    site.kill_service().await;
}

/// Checks that the loop keeps running, by waiting for two more turns that renew the power-off clearance.
async fn wait_for_two_more_turns(site: &TestSite, fault: ProxyMode) {
    let judged = async || {
        let view = site.api_get("/api/v1/cases/1").await.unwrap_or_default();
        view["safe_to_power_off"]["Ok"].as_str().map(str::to_owned)
    };
    let mut last = site.wait_until("it is safe", TURN_TIMEOUT, judged, Option::is_some).await;
    for _ in 0..2 {
        let began = tokio::time::Instant::now();
        let what = format!("judged anew while the network {fault:?}");
        last = site.wait_until(&what, TURN_TIMEOUT, judged, |now| now.is_some() && *now != last).await;
        println!("{fault:?}: judged anew after {:?}", began.elapsed());
    }
}
