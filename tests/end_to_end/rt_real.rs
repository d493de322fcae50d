//! Tests against a real Request Tracker: four concurrent creates, an unknown status, a missing custom field, a lost
//! response, and a technician who resolves and reopens. All checks share one RT instance, because it is slow to start.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use pitlane::adapters::tickets::hook::{self, TicketWebhook};
use pitlane::adapters::tickets::{RequestTracker, RtConfig, TeamTickets};
use pitlane::model::ids::{CaseId, NodeName, TicketRef};
use pitlane::model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::settings::tickets::TicketStatusNames;
use pitlane::model::step::{StepId, WorkOrder};
use pitlane::ports::TicketPort;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::end_to_end::lab::{LabEnvironment, RealClock, poll_until};
use crate::end_to_end::monitoring_systems::failed_repair::{REPAIR_FAILS_WITHIN, hand_over_broken_fan};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const SECRET: &str = "0123456789abcdef";

/// The RT lab and an HTTP client for the technician's requests.
struct RtFixture {
    lab: LabEnvironment,
    http: reqwest::Client,
}

impl RtFixture {
    fn rt_config(&self) -> RtConfig {
        RtConfig {
            url: self.lab.get_fact("url").parse().expect("an address"),
            token: self.lab.get_fact("token"),
            trust: pitlane::net::tls::TlsTrust::System,
            certificate: None,
            proxy: None,
            queue: self.lab.get_fact("queue"),
            field: self.lab.get_fact("field"),
            requestor: None,
            statuses: TicketStatusNames::request_tracker_defaults(),
        }
    }

    /// Creates a ticket adapter with nothing cached, as after a restart of pitlane.
    fn new_adapter(&self) -> TeamTickets {
        adapter_with_config(self.rt_config())
    }

    /// Sends a REST request with the technician's own token.
    async fn request_as_technician(&self, method: reqwest::Method, path: &str, body: &Value) -> Value {
        let url = format!("{}/REST/2.0/{path}", self.lab.get_fact("url"));
        let ask = self.http.request(method, url).header("content-type", "application/json");
        let ask = ask.header("authorization", format!("token {}", self.lab.get_fact("technician")));
        let ask = if body.is_null() { ask } else { ask.body(body.to_string()) };
        let said = ask.timeout(WAIT_TIMEOUT).send().await.expect("RT answers");
        let text = said.text().await.expect("RT answers");
        serde_json::from_str(&text).unwrap_or(Value::String(text))
    }

    async fn set_ticket_status(&self, ticket: &TicketRef, status: &str) {
        let path = format!("ticket/{}", ticket.0.trim_start_matches("RT-"));
        self.request_as_technician(reqwest::Method::PUT, &path, &json!({"Status": status})).await;
        assert_eq!(self.request_as_technician(reqwest::Method::GET, &path, &Value::Null).await["Status"], status);
    }

    /// For each ticket whose subject names the case: its number, its status, and whether its custom field holds the
    /// correlation id.
    async fn tickets_of_case(&self, case: u64) -> Vec<(u64, String, bool)> {
        let query = format!("tickets?query=Subject LIKE 'case-{case}]'&fields=Subject,Status,CustomFields&per_page=50");
        let body = self.request_as_technician(reqwest::Method::GET, &query, &Value::Null).await;
        let one = |item: &Value| {
            let number = item["id"].as_str().and_then(|id| id.parse().ok()).expect("a number");
            let kept = item["CustomFields"].as_array().is_some_and(|all| {
                all.iter()
                    .any(|field| field["values"][0].as_str().is_some_and(|id| id.ends_with(&format!("case-{case}"))))
            });
            (number, item["Status"].as_str().unwrap_or_default().to_owned(), kept)
        };
        let mut all: Vec<_> = body["items"].as_array().expect("a list").iter().map(one).collect();
        all.sort_unstable();
        all
    }
}

fn adapter_with_config(config: RtConfig) -> TeamTickets {
    let rt = RequestTracker::new(config).expect("a good configuration");
    TeamTickets::new(Box::new(rt), "Request Tracker", "lab", Arc::new(RealClock))
}

fn step_id(case: u64, subject: &str) -> StepId {
    StepId::new(CaseId(case), &subject.into())
}

fn sample_work_order(case: u64) -> WorkOrder {
    WorkOrder {
        node: NodeName::from("pve2"),
        title: format!("pve2: FAN{case} failing"),
        body: "It comes and goes; it's \"urgent\".".into(),
        checklist: vec!["clean the fan".into()],
    }
}

async fn open_work_order(tickets: &TeamTickets, case: u64) -> Result<TicketRef, PortError> {
    tickets.open_work_order(&step_id(case, "work-order"), CaseId(case), &sample_work_order(case)).await
}

async fn read_work_order(tickets: &TeamTickets, case: u64) -> WorkOrderView {
    match tickets.observe_work_order(CaseId(case)).await {
        Seen::Known { value, .. } => value,
        other => panic!("{other:?}"),
    }
}

/// Starts pitlane's ticket webhook. Returns its URL and a counter of its calls.
async fn start_ticket_hook() -> (String, Arc<AtomicUsize>) {
    let wakes = Arc::new(AtomicUsize::new(0));
    let counter = wakes.clone();
    let router = hook::webhook_router(TicketWebhook::new(
        SECRET,
        Arc::new(move || {
            counter.fetch_add(1, SeqCst);
        }),
    ));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}/tickets/hook/{SECRET}", listener.local_addr().expect("bound"));
    tokio::spawn(async move { axum::serve(listener, router).await });
    (url, wakes)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.tickets"]
async fn a_real_request_tracker_holds_the_contract() {
    pitlane::net::tls::install_crypto_provider();
    let (url, wakes) = start_ticket_hook().await;
    let lab = tokio::task::spawn_blocking(move || LabEnvironment::start("rt-lab", &["--hook", &url])).await;
    let rt = RtFixture { lab: lab.expect("RT is up"), http: reqwest::Client::new() };
    assert_eq!(rt.new_adapter().find_configuration_problems().await, Vec::<String>::new());

    check_concurrent_creates(&rt).await;
    check_concurrent_creates_without_unique_field(&rt).await;
    check_ticket_lifecycle(&rt, &wakes).await;
    check_misconfiguration_is_reported(&rt).await;
    check_unknown_status(&rt).await;
    check_lost_create_response(&rt).await;
    check_failed_repair_reopens_ticket(&rt).await;
}

/// The real program this time. Its technician resolves the ticket, although the fan still fails.
async fn check_failed_repair_reopens_ticket(rt: &RtFixture) {
    let [url, queue, field, token] = ["url", "queue", "field", "token"].map(|fact| rt.lab.get_fact(fact));
    let config =
        format!("tickets: {{kind: rt, url: '{url}', token_file: rt-token, queue: '{queue}', field: '{field}'}}\n");
    let site = hand_over_broken_fan(&config, &[("rt-token", &token)]).await;
    let read_ticket = async || {
        let view = site.api_get("/api/v1/cases/1").await?;
        view["case"]["owed"]["work_order"]["ticket"].as_str().map(TicketRef::from)
    };
    let ticket =
        site.wait_until("a ticket", WAIT_TIMEOUT, read_ticket, Option::is_some).await.expect("it was just seen");

    rt.set_ticket_status(&ticket, "resolved").await;

    let path = format!("ticket/{}", ticket.0.trim_start_matches("RT-"));
    let read = async |path: &str| rt.request_as_technician(reqwest::Method::GET, path, &Value::Null).await;
    site.wait_until(
        "it is open again",
        REPAIR_FAILS_WITHIN,
        async || read(&path).await,
        |ticket| ticket["Status"] == "open",
    )
    .await;
    let read_history = async || read(&format!("{path}/history?fields=Content")).await.to_string();
    site.wait_until("the reason", WAIT_TIMEOUT, read_history, |history| history.contains("Not done yet")).await;
}

/// Four independent adapters create the same ticket at once. RT responds with 201 to all of them.
async fn check_concurrent_creates(rt: &RtFixture) {
    let four = [rt.new_adapter(), rt.new_adapter(), rt.new_adapter(), rt.new_adapter()];
    let said = futures::future::join_all(four.iter().map(|tickets| open_work_order(tickets, 1))).await;
    let refs: Vec<_> = said.into_iter().collect();
    // The losers of the race may get an error once; the next turn retries.
    let again = open_work_order(&rt.new_adapter(), 1).await.expect("a ticket");
    for said in refs.iter().flatten() {
        assert_eq!(said, &again, "{refs:?}");
    }
    let all = rt.tickets_of_case(1).await;
    assert_eq!(all.iter().filter(|(_, _, kept)| *kept).count(), 1, "{all:?}");
    assert_eq!(all.iter().filter(|(_, status, _)| status == "new").count(), 1, "{all:?}");
    assert!(all.iter().all(|(_, status, kept)| *kept || status == "rejected"), "{all:?}");
}

/// If the custom field is not configured as unique, all four tickets carry the id, and the one with the lowest number
/// wins.
async fn check_concurrent_creates_without_unique_field(rt: &RtFixture) {
    let loose = RtConfig { queue: "Loose".into(), field: "SharedId".into(), ..rt.rt_config() };
    let four: Vec<TeamTickets> = (0..4).map(|_| adapter_with_config(loose.clone())).collect();
    let _ = futures::future::join_all(four.iter().map(|tickets| open_work_order(tickets, 2))).await;
    let counts = open_work_order(&adapter_with_config(loose.clone()), 2).await.expect("a ticket");
    let all = rt.tickets_of_case(2).await;
    assert_eq!(counts.0, format!("RT-{}", all[0].0), "{all:?}");
    assert_eq!(all.iter().filter(|(_, status, _)| status == "new").count(), 1, "{all:?}");
}

async fn check_ticket_lifecycle(rt: &RtFixture, wakes: &AtomicUsize) {
    let ticket = open_work_order(&rt.new_adapter(), 3).await.expect("a ticket");
    let path = format!("ticket/{}", ticket.0.trim_start_matches("RT-"));
    let seen = read_work_order(&rt.new_adapter(), 3).await;
    assert_eq!((seen.status, seen.owner), (WorkOrderStatus::Open, None));
    assert!(seen.url.is_some_and(|url| url.contains("Display.html?id=")));
    // RT sets the ticket to `open` on a reply, but it has no owner yet.
    rt.request_as_technician(
        reqwest::Method::POST,
        &format!("{path}/correspond"),
        &json!({"Content": "which rack?", "ContentType": "text/plain"}),
    )
    .await;
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::Open);
    rt.request_as_technician(reqwest::Method::PUT, &path, &json!({"Owner": "tina"})).await;
    let seen = read_work_order(&rt.new_adapter(), 3).await;
    assert_eq!((seen.status, seen.owner.as_deref()), (WorkOrderStatus::InProgress, Some("tina")));

    for _ in 0..2 {
        rt.new_adapter().add_comment(&step_id(3, "work-order/also"), CaseId(3), "Also: FAN4.").await.expect("said");
    }
    let before = wakes.load(SeqCst);
    rt.set_ticket_status(&ticket, "resolved").await;
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::Done);
    poll_until("the scrip calls", WAIT_TIMEOUT, async || wakes.load(SeqCst), |n| *n > before).await;

    let reopen = step_id(3, "work-order/reopen-2");
    rt.new_adapter().reopen_work_order(&reopen, CaseId(3), "Not done yet: it fails.").await.expect("reopened");
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::InProgress);
    rt.set_ticket_status(&ticket, "resolved").await;
    // Repeating the step, as after a crash, must not undo the technician's second resolution.
    rt.new_adapter().reopen_work_order(&reopen, CaseId(3), "Not done yet: it fails.").await.expect("said before");
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::Done);
    // A person opens it again, and another one rejects it.
    rt.set_ticket_status(&ticket, "open").await;
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::InProgress);
    rt.set_ticket_status(&ticket, "rejected").await;
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::Cancelled);
    rt.set_ticket_status(&ticket, "stalled").await;
    for _ in 0..2 {
        rt.new_adapter()
            .close_work_order(&step_id(3, "work-order/close-2"), CaseId(3), "Closed: returned.")
            .await
            .expect("closed");
    }
    assert_eq!(read_work_order(&rt.new_adapter(), 3).await.status, WorkOrderStatus::Done);
    let comments = rt
        .request_as_technician(
            reqwest::Method::GET,
            &format!("{path}/attachments?fields=Subject,Content&per_page=100"),
            &Value::Null,
        )
        .await;
    let subjects: Vec<&str> =
        comments["items"].as_array().expect("a list").iter().filter_map(|item| item["Subject"].as_str()).collect();
    for said in ["also", "reopen-2", "close-2"] {
        let subject = format!("pitlane case-3/work-order/{said}");
        assert_eq!(subjects.iter().filter(|s| **s == subject).count(), 1, "{subjects:?}");
    }
}

async fn check_misconfiguration_is_reported(rt: &RtFixture) {
    for (config, expected) in [
        (RtConfig { queue: "Bare".into(), ..rt.rt_config() }, "shows no custom field CorrelationId"),
        (RtConfig { queue: "hardwear".into(), ..rt.rt_config() }, "or pitlane's account lacks SeeQueue"),
        (RtConfig { token: "1-2-3".into(), ..rt.rt_config() }, "does not accept the token"),
    ] {
        let said = open_work_order(&adapter_with_config(config.clone()), 4).await.expect_err(expected);
        assert!(said.message().contains(expected), "{said}");
        let report = adapter_with_config(config).find_configuration_problems().await;
        assert!(report.iter().any(|line| line.contains(expected)), "{report:?}");
    }
    let report = rt.new_adapter().diagnose_setup().await;
    assert_eq!(report.problems, Vec::<String>::new());
    assert!(
        report.confirmed.iter().any(|line| line.contains("queue Hardware has the lifecycle default")),
        "{report:?}"
    );
    let strange = TicketStatusNames {
        done: vec!["erledigt".into(), "resolved".into()],
        ..TicketStatusNames::request_tracker_defaults()
    };
    let report = adapter_with_config(RtConfig { statuses: strange, ..rt.rt_config() }).diagnose_setup().await;
    assert!(report.problems.iter().any(|line| line.contains("statuses.done names \"erledigt\"")), "{report:?}");
    assert!(rt.tickets_of_case(4).await.is_empty());
}

/// RT reports an unknown status in a response with HTTP status 200.
async fn check_unknown_status(rt: &RtFixture) {
    open_work_order(&rt.new_adapter(), 5).await.expect("a ticket");
    let mut words = TicketStatusNames::request_tracker_defaults();
    words.done = vec!["erledigt".into(), "resolved".into()];
    let tickets = adapter_with_config(RtConfig { statuses: words, ..rt.rt_config() });
    let said = tickets
        .close_work_order(&step_id(5, "work-order/close-1"), CaseId(5), "Closed.")
        .await
        .expect_err("no such status");
    assert!(said.message().contains("did not do it: RT-"), "{said}");
    rt.new_adapter().close_work_order(&step_id(5, "work-order/close-1"), CaseId(5), "Closed.").await.expect("closed");
}

/// A proxy forwards the create request and drops the response, so the ticket exists without pitlane knowing.
async fn check_lost_create_response(rt: &RtFixture) {
    let cutting = Arc::new(AtomicBool::new(true));
    let url =
        start_dropping_proxy(rt.lab.get_fact("url").trim_start_matches("http://").to_owned(), cutting.clone()).await;
    let config = RtConfig { url: url.parse().expect("an address"), ..rt.rt_config() };
    let said = open_work_order(&adapter_with_config(config.clone()), 6).await.expect_err("the answer is lost");
    assert!(matches!(said, PortError::TooSlow(_)), "{said}");
    poll_until("RT has the ticket", WAIT_TIMEOUT, async || rt.tickets_of_case(6).await, |all| all.len() == 1).await;
    cutting.store(false, SeqCst);
    open_work_order(&adapter_with_config(config), 6).await.expect("the same ticket");
    let all = rt.tickets_of_case(6).await;
    assert!(matches!(all.as_slice(), [(_, status, true)] if status == "new"), "{all:?}");
}

/// Starts a proxy to RT and returns its URL. While `cutting` is set, it drops the responses to create requests.
async fn start_dropping_proxy(to: String, cutting: Arc<AtomicBool>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}/", listener.local_addr().expect("bound"));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let to = to.clone();
            let cutting = cutting.clone();
            tokio::spawn(async move { drop(relay_connection(client, &to, &cutting).await) });
        }
    });
    url
}

async fn relay_connection(mut client: TcpStream, to: &str, cutting: &AtomicBool) -> std::io::Result<()> {
    let mut server = TcpStream::connect(to).await?;
    let mut asked = vec![0; 64 << 10];
    let mut said = vec![0; 64 << 10];
    loop {
        tokio::select! {
            n = client.read(&mut asked) => {
                let n = n?;
                if n == 0 {
                    return Ok(());
                }
                server.write_all(&asked[..n]).await?;
                if cutting.load(SeqCst) && asked[..n].starts_with(b"POST /REST/2.0/ticket ") {
                    // Once RT starts to respond, it has received the whole request.
                    let _begun = server.read(&mut said).await?;
                    return Ok(());
                }
            }
            n = server.read(&mut said) => {
                let n = n?;
                if n == 0 {
                    return Ok(());
                }
                client.write_all(&said[..n]).await?;
            }
        }
    }
}
