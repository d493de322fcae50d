//! Tests setting and ending silences, against loopback servers that behave as a real Alertmanager was recorded to:
//! extending a silence keeps its id, any other change gives a new id, and an expired silence stays listed.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use pitlane::adapters::alertmanager::{Alertmanagers, AlertmanagersConfig};
use pitlane::model::alert::silence::{DesiredSilence, SilenceMark, SilencesView};
use pitlane::model::ids::CaseId;
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::time::{Time, time_after};
use pitlane::net::http::HttpAuth;
use pitlane::ports::{AlarmPort, SilenceSelector};
use reqwest::Url;
use serde_json::{Value, json};

use super::webhook_server::TestWallClock;

/// Longer than any response here takes, even on a busy machine.
const GENEROUS_TIMEOUT: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3600);

/// How a fake Alertmanager responds to a request.
#[derive(Clone, Copy, Debug, PartialEq)]
enum SilenceBehaviour {
    Works,
    /// Applies a change, but never responds.
    LosesResponse,
    /// Lists silences, but refuses every change with this status.
    Refuses(StatusCode),
    /// Responds to every request with this text, and changes nothing.
    Responds(&'static str),
}

#[derive(Default)]
struct SilenceState {
    silences: Vec<Value>,
    /// The method and path of each change request that arrived.
    changes: Vec<String>,
}

#[derive(Clone)]
struct FakeSilenceServer {
    url: Url,
    /// Shared by the members that gossip with each other.
    state: Arc<Mutex<SilenceState>>,
    behaviour: Arc<Mutex<SilenceBehaviour>>,
}

impl FakeSilenceServer {
    async fn start_alone() -> Self {
        Self::start_with_state(Arc::default()).await
    }

    async fn start_with_state(state: Arc<Mutex<SilenceState>>) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}/prefix", listener.local_addr().expect("bound")).parse().expect("a URL");
        let member = Self { url, state, behaviour: Arc::new(Mutex::new(SilenceBehaviour::Works)) };
        let app = Router::new().fallback(handle_request).with_state(member.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        member
    }

    /// Returns a member on whose address nothing listens.
    async fn new_dead() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("bound")).parse().expect("a URL");
        Self { url, state: Arc::default(), behaviour: Arc::new(Mutex::new(SilenceBehaviour::Works)) }
    }

    fn set_behaviour(&self, behaviour: SilenceBehaviour) {
        *self.behaviour.lock().expect("whole") = behaviour;
    }

    fn all_silences(&self) -> Vec<Value> {
        self.state.lock().expect("whole").silences.clone()
    }

    fn active_silences(&self) -> Vec<Value> {
        self.all_silences().into_iter().filter(|silence| silence["status"]["state"] == "active").collect()
    }

    fn change_requests(&self) -> Vec<String> {
        self.state.lock().expect("whole").changes.clone()
    }
}

async fn handle_request(State(member): State<FakeSilenceServer>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let body = to_bytes(body, 1 << 20).await.expect("a small body");
    let path = parts.uri.path().trim_start_matches("/prefix/api/v2/").to_owned();
    let behaviour = *member.behaviour.lock().expect("whole");
    if let SilenceBehaviour::Responds(text) = behaviour {
        return text.into_response();
    }
    if parts.method == Method::GET && path == "silences" {
        return json_response(Value::Array(member.all_silences())).into_response();
    }
    if let SilenceBehaviour::Refuses(status) = behaviour {
        return (status, "\"no\"").into_response();
    }
    let done = apply_change(&mut member.state.lock().expect("whole"), &parts.method, &path, &body);
    if behaviour == SilenceBehaviour::LosesResponse {
        return std::future::pending().await;
    }
    done
}

fn json_response(value: Value) -> Response {
    ([("content-type", "application/json")], value.to_string()).into_response()
}

fn apply_change(book: &mut SilenceState, method: &Method, path: &str, body: &[u8]) -> Response {
    let now = Time::now().to_string();
    book.changes.push(format!("{method} {path}"));
    if let (&Method::DELETE, Some(id)) = (method, path.strip_prefix("silence/")) {
        let Some(silence) = book.silences.iter_mut().find(|silence| silence["id"] == id) else {
            return (StatusCode::NOT_FOUND, "\"silence not found\"").into_response();
        };
        if silence["status"]["state"] == "expired" {
            return (StatusCode::INTERNAL_SERVER_ERROR, "\"already expired\"").into_response();
        }
        silence["status"]["state"] = json!("expired");
        silence["endsAt"] = json!(now);
        silence["updatedAt"] = json!(now);
        return StatusCode::OK.into_response();
    }
    let mut asked: Value = serde_json::from_slice(body).expect("JSON");
    assert!(asked["startsAt"].is_string() && asked["endsAt"].is_string() && asked["matchers"].is_array(), "{asked}");
    if let Some(id) = asked["id"].as_str().map(str::to_owned) {
        let Some(known) = book.silences.iter_mut().find(|silence| silence["id"] == id.as_str()) else {
            return (StatusCode::NOT_FOUND, "\"silence not found\"").into_response();
        };
        if known["matchers"] == asked["matchers"] && known["status"]["state"] == "active" {
            known["endsAt"] = asked["endsAt"].clone();
            known["updatedAt"] = json!(now);
            return json_response(json!({"silenceID": id}));
        }
        known["status"]["state"] = json!("expired");
        known["endsAt"] = json!(now);
        known["updatedAt"] = json!(now);
    }
    let id = format!("00000000-0000-0000-0000-{:012}", book.silences.len());
    asked["id"] = json!(id);
    asked["updatedAt"] = json!(now);
    asked["status"] = json!({"state": "active"});
    book.silences.push(asked);
    json_response(json!({"silenceID": id}))
}

fn adapter_for(members: &[&FakeSilenceServer], limit: Duration) -> Alertmanagers {
    // Another test may already have installed the provider.
    pitlane::net::tls::install_crypto_provider();
    let config = AlertmanagersConfig {
        headers: Default::default(),
        urls: members.iter().map(|member| member.url.clone()).collect(),
        receiver: None,
        login: HttpAuth::None,
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        filter: Arc::new(|_| true),
    };
    Alertmanagers::new(config, Arc::new(TestWallClock)).expect("a good configuration").with_deadline(limit)
}

fn silence_for_case(case: u64, node: &str) -> DesiredSilence {
    let mark = SilenceMark { cluster: "lab".into(), case: CaseId(case), node: node.into() };
    DesiredSilence {
        mark,
        cluster_label: None,
        label: "node".into(),
        alertnames: vec!["NodeDown".into(), "CephOSDDown".into()],
    }
}

fn from_now(span: Duration) -> Time {
    time_after(Time::now(), span)
}

async fn known_silences(adapter: &Alertmanagers) -> SilencesView {
    match adapter.list_silences().await {
        Seen::Known { value, .. } => value,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn setting_a_silence_twice_extends_it() {
    let member = FakeSilenceServer::start_alone().await;
    let pitlane = adapter_for(&[&member], GENEROUS_TIMEOUT);
    let ours = silence_for_case(7, "pve2");
    pitlane.set_silence(&ours, from_now(HOUR)).await.expect("it is set");
    let first = known_silences(&pitlane).await.silences;
    let end = from_now(2 * HOUR);
    pitlane.set_silence(&ours, end).await.expect("it is renewed");
    let [second] = &known_silences(&pitlane).await.silences[..] else { panic!("{:?}", member.all_silences()) };
    assert_eq!((second.id.as_str(), second.ends_at), (first[0].id.as_str(), end));
    assert!(second.active && !second.edited && second.mark == ours.mark);
    let written = &member.all_silences()[0];
    assert_eq!(written["createdBy"], "pitlane");
    let value = |n: usize| written["matchers"][n]["value"].as_str().expect("a text");
    assert_eq!((value(0), value(1)), ("NodeDown|CephOSDDown", "pve2"));

    // A silence for another case and node exists independently.
    pitlane.set_silence(&silence_for_case(8, "pve3"), end).await.expect("it is set");
    pitlane.end_silence(&SilenceSelector::Mark(ours.mark.clone())).await.expect("it ends");
    pitlane.end_silence(&SilenceSelector::Mark(ours.mark)).await.expect("ended twice is ended");
    let left: Vec<String> = known_silences(&pitlane)
        .await
        .active_silences(&silence_for_case(8, "pve3").mark)
        .map(|s| s.id.clone())
        .collect();
    assert_eq!((left.len(), member.active_silences().len()), (1, 1));
    pitlane.end_silence(&SilenceSelector::Id(left[0].clone())).await.expect("it ends");
    assert_eq!(member.active_silences().len(), 0);
}

#[tokio::test]
async fn a_lost_response_does_not_cause_a_second_silence() {
    let member = FakeSilenceServer::start_alone().await;
    let other = FakeSilenceServer::start_alone().await;
    member.set_behaviour(SilenceBehaviour::LosesResponse);
    let ours = silence_for_case(7, "pve2");
    let hasty = adapter_for(&[&member, &other], Duration::from_secs(5));
    match hasty.set_silence(&ours, from_now(HOUR)).await {
        Err(PortError::TooSlow(_)) => {}
        result => panic!("{result:?}"),
    }
    assert_eq!(other.change_requests(), Vec::<String>::new(), "the first one may have done it");
    member.set_behaviour(SilenceBehaviour::Works);
    adapter_for(&[&other, &member], GENEROUS_TIMEOUT).set_silence(&ours, from_now(HOUR)).await.expect("it is found");
    assert_eq!(
        (member.active_silences().len(), other.change_requests().len()),
        (1, 0),
        "who does not know it is not asked"
    );
}

#[tokio::test]
async fn a_change_is_sent_to_only_one_member_of_a_pair() {
    let book: Arc<Mutex<SilenceState>> = Arc::default();
    let dead = FakeSilenceServer::new_dead().await;
    let one = FakeSilenceServer::start_with_state(book.clone()).await;
    let two = FakeSilenceServer::start_with_state(book).await;
    let pitlane = adapter_for(&[&dead, &one, &two], GENEROUS_TIMEOUT);
    let ours = silence_for_case(7, "pve2");
    pitlane.set_silence(&ours, from_now(HOUR)).await.expect("it is set");
    assert_eq!(one.active_silences().len(), 1);
    let view = known_silences(&pitlane).await;
    assert_eq!((view.silences.len(), view.silent.len()), (1, 1), "{view:?}");
    pitlane.end_silence(&SilenceSelector::Mark(ours.mark)).await.expect("it ends");
    assert_eq!(one.change_requests().len(), 2, "each was asked of one of them alone");
}

#[tokio::test]
async fn the_newer_of_two_versions_of_a_silence_counts() {
    let one = FakeSilenceServer::start_alone().await;
    let two = FakeSilenceServer::start_alone().await;
    let ours = silence_for_case(7, "pve2");
    adapter_for(&[&one], GENEROUS_TIMEOUT).set_silence(&ours, from_now(HOUR)).await.expect("it is set");
    // The silence is ended on the second member, and the first has not learned of that yet.
    two.state.lock().expect("whole").silences = one.all_silences();
    adapter_for(&[&two], GENEROUS_TIMEOUT)
        .end_silence(&SilenceSelector::Mark(ours.mark.clone()))
        .await
        .expect("it ends");
    for order in [[&one, &two], [&two, &one]] {
        let view = known_silences(&adapter_for(&order, GENEROUS_TIMEOUT)).await;
        assert_eq!((view.silences.len(), view.active_silences(&ours.mark).count()), (1, 0));
    }
}

#[tokio::test]
async fn what_is_not_ours_is_not_touched() {
    let member = FakeSilenceServer::start_alone().await;
    let ours = silence_for_case(7, "pve2");
    let pitlane = adapter_for(&[&member], GENEROUS_TIMEOUT);
    pitlane.set_silence(&ours, from_now(HOUR)).await.expect("it is set");
    let mut changed = member.all_silences()[0].clone();
    changed["id"] = json!("changed");
    changed["matchers"][0]["value"] = json!(".+");
    let mut foreign = member.all_silences()[0].clone();
    foreign["id"] = json!("foreign");
    foreign["createdBy"] = json!("alice");
    let strange = json!({"id": 7, "createdBy": "pitlane", "comment": "by hand", "status": "odd"});
    member.state.lock().expect("whole").silences = vec![changed, foreign, strange];

    let view = known_silences(&pitlane).await;
    let [theirs] = &view.silences[..] else { panic!("{view:?}") };
    assert!(theirs.edited && theirs.id == "changed");
    for which in [
        SilenceSelector::Mark(ours.mark.clone()),
        SilenceSelector::Id("changed".into()),
        SilenceSelector::Id("foreign".into()),
    ] {
        pitlane.end_silence(&which).await.expect("there is none of ours");
    }
    assert_eq!(member.change_requests(), ["POST silences"], "the first one alone");
    // pitlane creates a new silence instead of reusing the edited one.
    pitlane.set_silence(&ours, from_now(HOUR)).await.expect("it is set");
    assert_eq!(
        (member.all_silences().len(), known_silences(&pitlane).await.active_silences(&ours.mark).count()),
        (4, 1)
    );
}

#[tokio::test]
async fn what_was_recorded_is_read_and_none_of_it_is_ours() {
    let recorded: Value = serde_json::from_str(include_str!("../data/alarms/silence-api.json")).expect("JSON");
    let timeline = recorded["timeline"].as_array().expect("a list");
    let listed = timeline.iter().find(|event| event["event"]["request"] == "GET /api/v2/silences");
    let member = FakeSilenceServer::start_alone().await;
    let list = listed.expect("it was recorded")["event"]["answer"].as_array().expect("a list").clone();
    assert_eq!(list.len(), 2);
    // The same recorded silences, with pitlane's mark in their comments, must be read correctly.
    let ours = silence_for_case(7, "pve9");
    let mut marked = list.clone();
    marked.iter_mut().for_each(|silence| silence["comment"] = json!(ours.render_comment()));
    member.state.lock().expect("whole").silences = list;
    let pitlane = adapter_for(&[&member], GENEROUS_TIMEOUT);
    assert_eq!(known_silences(&pitlane).await.silences, []);
    member.state.lock().expect("whole").silences = marked;
    let states: Vec<(bool, bool)> =
        known_silences(&pitlane).await.silences.iter().map(|s| (s.active, s.edited)).collect();
    assert_eq!(states, [(true, true), (false, true)], "their matchers are not the ones of the comment");
}

#[tokio::test]
async fn no_silence_is_set_if_the_list_cannot_be_read() {
    let ours = silence_for_case(7, "pve2");
    let dead = FakeSilenceServer::new_dead().await;
    let pitlane = adapter_for(&[&dead], GENEROUS_TIMEOUT);
    assert!(matches!(pitlane.list_silences().await, Seen::Unknown { why: PortError::Unreachable(_) }));
    assert!(matches!(pitlane.set_silence(&ours, from_now(HOUR)).await, Err(PortError::Unreachable(_))));

    let broken = silence_for_case(7, "pve2").render_comment().replace('"', "");
    let half: &'static str = Box::leak(format!(r#"[{{"createdBy":"pitlane","comment":"{broken}"}}]"#).into_boxed_str());
    let member = FakeSilenceServer::start_alone().await;
    for says in ["{}", "[", half] {
        member.set_behaviour(SilenceBehaviour::Responds(says));
        let pitlane = adapter_for(&[&member], GENEROUS_TIMEOUT);
        assert!(matches!(pitlane.list_silences().await, Seen::Unknown { why: PortError::BadResponse(_) }), "{says}");
        assert!(matches!(pitlane.set_silence(&ours, from_now(HOUR)).await, Err(PortError::BadResponse(_))), "{says}");
    }
    let pitlane = adapter_for(&[&member], GENEROUS_TIMEOUT);
    for (status, refused) in
        [(StatusCode::FORBIDDEN, true), (StatusCode::BAD_REQUEST, true), (StatusCode::BAD_GATEWAY, false)]
    {
        member.set_behaviour(SilenceBehaviour::Refuses(status));
        match pitlane.set_silence(&ours, from_now(HOUR)).await {
            Err(PortError::Refused(_)) if refused => {}
            Err(PortError::Unreachable(_)) if !refused => {}
            result => panic!("{status}: {result:?}"),
        }
    }
    assert_eq!(member.change_requests(), Vec::<String>::new());
}
