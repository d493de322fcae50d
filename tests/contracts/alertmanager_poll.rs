//! Tests polling Alertmanagers for firing alerts, against loopback servers that respond as a real one was recorded to.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::stream;
use pitlane::adapters::alertmanager::{Alertmanagers, AlertmanagersConfig, parse_delivery};
use pitlane::model::observed::AlarmsView;
use pitlane::model::seen::{PortError, Seen};
use pitlane::net::http::HttpAuth;
use pitlane::ports::AlarmPort;
use reqwest::Url;
use serde_json::Value;

use super::webhook_server::{TestWallClock, serve_on_loopback};

/// Longer than any response here takes, even on a busy machine.
const GENEROUS_TIMEOUT: Duration = Duration::from_secs(60);

/// How a fake Alertmanager responds to a request.
#[derive(Clone)]
enum PollBehaviour {
    Responds(String),
    Refuses(StatusCode),
    /// Responds that it is overloaded, with a `Retry-After` header.
    RetryLater,
    /// Sends this start of a body, and then hangs.
    Hangs(String),
    /// Sends this start of a body, and then breaks the connection.
    BreaksOff(String),
    /// Streams this many alerts, one per chunk.
    StreamsAlerts(usize),
}

struct FakeAlertmanager {
    url: Url,
    /// The path with query and the `Authorization` header of each request.
    requests: Arc<Mutex<Vec<(String, String)>>>,
}

async fn start_alertmanager(behaviour: PollBehaviour) -> FakeAlertmanager {
    let requests = Arc::new(Mutex::new(Vec::new()));
    let app = Router::new().fallback(handle_request).with_state((behaviour, requests.clone()));
    let url = format!("http://{}/prefix", serve_on_loopback(app).await).parse().expect("a URL");
    FakeAlertmanager { url, requests }
}

type RequestLog = Arc<Mutex<Vec<(String, String)>>>;

async fn handle_request(State((behaviour, asked)): State<(PollBehaviour, RequestLog)>, request: Request) -> Response {
    let login = request.headers().get(header::AUTHORIZATION).and_then(|v| v.to_str().ok()).unwrap_or("none");
    asked.lock().expect("whole").push((request.uri().to_string(), login.to_owned()));
    let json = [(header::CONTENT_TYPE, "application/json")];
    match behaviour {
        PollBehaviour::Responds(body) => (json, body).into_response(),
        PollBehaviour::Refuses(status) => (status, "\"no\"").into_response(),
        PollBehaviour::RetryLater => (StatusCode::SERVICE_UNAVAILABLE, [(header::RETRY_AFTER, "60")]).into_response(),
        PollBehaviour::Hangs(body) => {
            let begun = stream::iter([Ok::<_, std::io::Error>(body)]);
            let never = stream::once(std::future::pending());
            Body::from_stream(futures::StreamExt::chain(begun, never)).into_response()
        }
        PollBehaviour::BreaksOff(body) => {
            let cut = stream::iter([Ok(body), Err(std::io::Error::other("gone"))]);
            Body::from_stream(cut).into_response()
        }
        PollBehaviour::StreamsAlerts(count) => {
            let alerts = (0..count).map(move |n| {
                let before = if n == 0 { "[" } else { "," };
                let after = if n + 1 == count { "]" } else { "" };
                Ok::<_, std::io::Error>(format!("{before}{}{after}", alert_json(n)))
            });
            Body::from_stream(stream::iter(alerts)).into_response()
        }
    }
}

/// Returns the JSON of alert `n`, padded to the size of a real one.
fn alert_json(n: usize) -> String {
    format!(
        r#"{{"annotations":{{"summary":"{}"}},"endsAt":"2026-03-01T10:05:00.000Z","fingerprint":"{n:016x}","receivers":[{{"name":"pitlane"}}],"startsAt":"2026-03-01T10:00:00.123Z","status":{{"inhibitedBy":[],"silencedBy":[],"state":"active"}},"updatedAt":"2026-03-01T10:01:00.000Z","generatorURL":"http://127.0.0.1:9090/graph","labels":{{"alertname":"FanBad","alarm_class":"{}","node":"pve{n}"}}}}"#,
        "x".repeat(250),
        if n.is_multiple_of(100) { "fan" } else { "other" }
    )
}

fn responds_with_alerts(alerts: &[usize]) -> PollBehaviour {
    let alerts: Vec<String> = alerts.iter().map(|n| alert_json(*n)).collect();
    PollBehaviour::Responds(format!("[{}]", alerts.join(",")))
}

fn config_for(members: &[&FakeAlertmanager]) -> AlertmanagersConfig {
    AlertmanagersConfig {
        headers: Default::default(),
        urls: members.iter().map(|member| member.url.clone()).collect(),
        receiver: None,
        login: HttpAuth::None,
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        filter: Arc::new(|_| true),
    }
}

async fn poll_once(config: AlertmanagersConfig, limit: Duration) -> Seen<AlarmsView> {
    // Another test may already have installed the provider.
    pitlane::net::tls::install_crypto_provider();
    Alertmanagers::new(config, Arc::new(TestWallClock))
        .expect("a good configuration")
        .with_deadline(limit)
        .poll_alerts()
        .await
}

async fn poll_known_view(members: &[&FakeAlertmanager]) -> AlarmsView {
    match poll_once(config_for(members), GENEROUS_TIMEOUT).await {
        Seen::Known { value, .. } => value,
        other => panic!("{other:?}"),
    }
}

/// Returns an Alertmanager address on which nothing listens.
async fn dead_alertmanager() -> FakeAlertmanager {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("bound")).parse().expect("a URL");
    FakeAlertmanager { url, requests: RequestLog::default() }
}

#[tokio::test]
async fn a_polled_alert_has_the_same_key_as_its_webhook_delivery() {
    let text = include_str!("../data/alarms/silence-api.json");
    let recorded: Value = serde_json::from_str(text).expect("JSON");
    let answer = recorded["timeline"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|event| event["event"]["request"].as_str().is_some_and(|r| r.starts_with("GET /api/v2/alerts?")))
        .expect("it was recorded");
    let member = start_alertmanager(PollBehaviour::Responds(answer["event"]["answer"].to_string())).await;
    let view = poll_known_view(&[&member]).await;
    assert!(view.whole && view.silent.is_empty());
    let [listed] = &view.listed[..] else { panic!("{view:?}") };
    assert!(listed.suppressed && listed.episode.is_firing());
    let delivery = recorded["deliveries"][0]["body"].to_string();
    let at = "2026-11-21T22:40:00Z".parse().expect("a time");
    let delivered = parse_delivery(delivery.as_bytes(), at).expect("a delivery");
    assert_eq!(delivered.episodes[0].key(), listed.episode.key(), "finer in the webhook than in the API");
}

#[tokio::test]
async fn every_member_is_asked_and_the_union_counts() {
    let one = start_alertmanager(responds_with_alerts(&[1, 2])).await;
    let two = start_alertmanager(responds_with_alerts(&[2, 3])).await;
    let view = poll_known_view(&[&one, &two]).await;
    assert!(view.whole);
    let mut listed: Vec<&str> = view.listed.iter().map(|l| &l.episode.labels["node"]).collect();
    listed.sort_unstable();
    assert_eq!(listed, ["pve1", "pve2", "pve3"]);
}

#[tokio::test]
async fn a_failing_member_makes_the_view_incomplete() {
    let hole = alert_json(3).replace("\"active\"", "\"odd\"");
    for (behaviour, limit) in [
        (PollBehaviour::Refuses(StatusCode::UNAUTHORIZED), GENEROUS_TIMEOUT),
        (PollBehaviour::Refuses(StatusCode::BAD_REQUEST), GENEROUS_TIMEOUT),
        (PollBehaviour::Refuses(StatusCode::BAD_GATEWAY), GENEROUS_TIMEOUT),
        (PollBehaviour::Responds("{\"status\":\"success\"}".into()), GENEROUS_TIMEOUT),
        (PollBehaviour::Responds(format!("[{hole}]")), GENEROUS_TIMEOUT),
        (PollBehaviour::BreaksOff(format!("[{},", alert_json(3))), GENEROUS_TIMEOUT),
        // The good member has the same limit, and must keep it on a busy machine.
        (PollBehaviour::Hangs(format!("[{},", alert_json(3))), Duration::from_secs(10)),
    ] {
        let good = start_alertmanager(responds_with_alerts(&[1])).await;
        let bad = start_alertmanager(behaviour).await;
        let Seen::Known { value: view, .. } = poll_once(config_for(&[&good, &bad]), limit).await else {
            panic!("one of two answers")
        };
        assert!(!view.whole, "{view:?}");
        assert_eq!((view.silent.len(), view.listed.len()), (1, 1), "{view:?}");
        let port = bad.url.port().expect("a port").to_string();
        assert!(view.silent[0].contains(&port), "who is it? {}", view.silent[0]);
    }
}

#[tokio::test]
async fn a_member_that_asks_us_to_wait_is_left_alone_and_the_other_one_is_not() {
    pitlane::net::tls::install_crypto_provider();
    let busy = start_alertmanager(PollBehaviour::RetryLater).await;
    let good = start_alertmanager(responds_with_alerts(&[1])).await;
    let both = Alertmanagers::new(config_for(&[&busy, &good]), Arc::new(TestWallClock)).expect("a good configuration");
    for _ in 0..3 {
        let Seen::Known { value: view, .. } = both.poll_alerts().await else { panic!("one of two answers") };
        assert_eq!((view.whole, view.listed.len()), (false, 1), "{view:?}");
    }
    let asked = |member: &FakeAlertmanager| member.requests.lock().expect("whole").len();
    assert_eq!((asked(&busy), asked(&good)), (1, 3));
}

#[tokio::test]
async fn if_no_member_responds_the_view_is_unknown_and_not_empty() {
    let one = dead_alertmanager().await;
    let two = dead_alertmanager().await;
    match poll_once(config_for(&[&one, &two]), GENEROUS_TIMEOUT).await {
        Seen::Unknown { why: PortError::Unreachable(text) } => {
            assert_eq!(text.matches(';').count(), 1, "{text}")
        }
        other => panic!("{other:?}"),
    }
    let refusing = start_alertmanager(PollBehaviour::Refuses(StatusCode::FORBIDDEN)).await;
    match poll_once(config_for(&[&refusing]), GENEROUS_TIMEOUT).await {
        Seen::Unknown { why: PortError::Refused(_) } => {}
        other => panic!("{other:?}"),
    }
    let slow = start_alertmanager(PollBehaviour::Hangs("[".into())).await;
    match poll_once(config_for(&[&slow]), Duration::from_millis(200)).await {
        Seen::Unknown { why: PortError::TooSlow(_) } => {}
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn it_asks_for_everything_that_is_routed_to_us() {
    let member = start_alertmanager(responds_with_alerts(&[])).await;
    let basic = HttpAuth::Basic { user: "pitlane".into(), password: "p:w".into() };
    for (login, expected) in [
        (HttpAuth::None, "none"),
        (HttpAuth::Bearer("s3cret".into()), "Bearer s3cret"),
        (basic, "Basic cGl0bGFuZTpwOnc="),
    ] {
        let receiver = Some("team.pitlane".to_owned());
        let seen = poll_once(AlertmanagersConfig { login, receiver, ..config_for(&[&member]) }, GENEROUS_TIMEOUT).await;
        assert!(matches!(seen, Seen::Known { .. }), "{seen:?}");
        let mut asked = std::mem::take(&mut *member.requests.lock().expect("whole"));
        asked.sort();
        assert_eq!(asked.pop(), Some(("/prefix/api/v2/receivers".to_owned(), expected.to_owned())));
        let (path, authorization) = asked.pop().expect("asked");
        assert_eq!(authorization, expected);
        assert_eq!(
            path,
            "/prefix/api/v2/alerts?active=true&silenced=true&inhibited=true&unprocessed=true&receiver=team%5C.pitlane"
        );
    }
}

#[tokio::test]
async fn of_very_many_alerts_only_the_wanted_ones_are_kept() {
    let member = start_alertmanager(PollBehaviour::StreamsAlerts(20_000)).await;
    let mut config = config_for(&[&member]);
    config.filter = Arc::new(|labels| labels.get("alarm_class").is_some_and(|class| class == "fan"));
    let Seen::Known { value: view, .. } = poll_once(config, GENEROUS_TIMEOUT).await else { panic!("an answer") };
    assert!(view.whole);
    assert_eq!(view.listed.len(), 200);
}
