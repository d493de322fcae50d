//! A mock ticket system on loopback that responds through a callback and records all requests.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{Method, Response, Uri};
use pitlane::adapters::tickets::{TeamTickets, TicketSystem};
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::step::{StepId, WorkOrder};
use pitlane::ports::TicketPort;
use serde_json::Value;

use super::webhook_server::{TestWallClock, serve_on_loopback};

/// A request that the mock ticket system received.
#[derive(Clone, Debug)]
pub struct TicketRequest {
    pub method: Method,
    pub path: String,
    /// Decoded: `name=value` pairs.
    pub query: Vec<(String, String)>,
    pub authorization: String,
    pub session: String,
    pub body: Value,
}

impl TicketRequest {
    pub fn query_param(&self, name: &str) -> String {
        self.query.iter().find(|(n, _)| n == name).map(|(_, value)| value.clone()).unwrap_or_default()
    }

    /// The method and path as one string, such as `GET /a/b`.
    pub fn request_line(&self) -> String {
        format!("{} {}", self.method, self.path)
    }
}

/// The status and body of a mock response; `None` breaks the connection. Status 429 is sent with `Retry-After: 1`.
pub type MockTicketResponse = Option<(u16, Value)>;

pub struct MockTicketServer {
    pub url: reqwest::Url,
    pub requests: Arc<Mutex<Vec<TicketRequest>>>,
}

/// Starts a mock ticket system that responds with `answer`.
///
/// # Panics
/// If loopback has no free port.
pub async fn start_ticket_server(
    answer: impl Fn(&TicketRequest) -> MockTicketResponse + Send + Sync + 'static,
) -> MockTicketServer {
    pitlane::net::tls::install_crypto_provider();
    let requests: Arc<Mutex<Vec<TicketRequest>>> = Arc::default();
    let answer = Arc::new(answer);
    let list = requests.clone();
    let router =
        Router::new().fallback(async move |method: Method, uri: Uri, headers: axum::http::HeaderMap, body: Bytes| {
            let header =
                |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
            let url: reqwest::Url = format!("http://x{uri}").parse().expect("an address");
            let one = TicketRequest {
                method,
                path: uri.path().to_owned(),
                query: url.query_pairs().map(|(n, v)| (n.into_owned(), v.into_owned())).collect(),
                authorization: header("authorization")
                    + &header("private-token")
                    + &header("x-redmine-api-key")
                    + &header("x-otrs-header-userlogin")
                    + &header("x-otrs-header-password"),
                session: header("session-token"),
                body: serde_json::from_slice(&body).unwrap_or_default(),
            };
            list.lock().expect("unhurt").push(one.clone());
            match answer(&one) {
                Some((status, said)) => {
                    let text = if said.is_null() { String::new() } else { said.to_string() };
                    let mut answer = Response::builder().status(status).header("etag", "\"7\"");
                    if status == 429 {
                        answer = answer.header("retry-after", "1");
                    }
                    answer.body(Body::from(text)).expect("an answer")
                }
                // Break the connection before the body is complete.
                None => {
                    let broken = futures::stream::once(async { Err::<Bytes, _>(std::io::Error::other("cut")) });
                    Response::new(Body::from_stream(broken))
                }
            }
        });
    let url = format!("http://{}/", serve_on_loopback(router).await).parse().expect("an address");
    MockTicketServer { url, requests }
}

/// Creates a ticket adapter with nothing cached, as after a restart of pitlane.
pub fn new_ticket_adapter(desk: impl TicketSystem + 'static) -> TeamTickets {
    TeamTickets::new(Box::new(desk), "the ticket system", "lab", Arc::new(TestWallClock))
}

pub const CASE: CaseId = CaseId(1);

pub fn step_id(subject: &str) -> StepId {
    StepId::new(CASE, &subject.into())
}

pub fn sample_work_order() -> WorkOrder {
    WorkOrder {
        node: NodeName::from("pve2"),
        title: "pve2: FAN3 \"failing\" & <flapping>".into(),
        body: "It comes and goes.\nBefore you switch it off, ask.".into(),
        checklist: vec!["clean the fan".into(), "note the part's number".into()],
    }
}

pub async fn open_work_order(tickets: &TeamTickets) -> Result<String, PortError> {
    tickets.open_work_order(&step_id("work-order"), CASE, &sample_work_order()).await.map(|ticket| ticket.0)
}

pub async fn work_order_status(tickets: &TeamTickets) -> Result<WorkOrderStatus, PortError> {
    read_work_order(tickets).await.map(|view| view.status)
}

pub async fn read_work_order(tickets: &TeamTickets) -> Result<WorkOrderView, PortError> {
    match tickets.observe_work_order(CASE).await {
        Seen::Known { value, .. } => Ok(value),
        Seen::Unknown { why } => Err(why),
        Seen::NotAsked => panic!("it was asked"),
    }
}
