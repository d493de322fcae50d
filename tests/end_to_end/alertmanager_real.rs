//! Polls a pair of real Alertmanagers: routing to pitlane's receiver, silenced alerts, a killed member, and a member
//! that restarts empty. Also checks that pitlane renews its own silence under one id and leaves it alone once a person
//! has edited it.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::alertmanager::{Alertmanagers, AlertmanagersConfig};
use pitlane::model::alert::silence::{DesiredSilence, ListedSilence, SilenceMark};
use pitlane::model::ids::CaseId;
use pitlane::model::observed::AlarmsView;
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::time::{Time, time_after};
use pitlane::net::http::HttpAuth;
use pitlane::ports::{AlarmPort, SilenceSelector};
use serde_json::{Value, json};

use crate::end_to_end::lab::{RealClock, poll_until};
use crate::end_to_end::site::{TestSite, small_cluster};

/// Alertmanager starts in a second, but may take much longer on a busy machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// The receivers send no notifications, because these tests only poll.
const CONFIG: &str = r#"
route:
  receiver: others
  routes:
    - {matchers: ['alarm_class="fan"'], receiver: pitlane}
receivers: [{name: others}, {name: pitlane}]
"#;

struct AlertmanagerProcess {
    child: Child,
    url: String,
}

impl AlertmanagerProcess {
    /// Starts an Alertmanager without clustering; peers would not share alerts anyway.
    fn start(dir: &Path) -> Self {
        std::fs::create_dir_all(dir).expect("writable");
        let config = dir.join("alertmanager.yml");
        std::fs::write(&config, CONFIG).expect("writable");
        let mut child = Command::new("prometheus-alertmanager")
            .arg(format!("--config.file={}", config.display()))
            .arg(format!("--storage.path={}", dir.join("data").display()))
            .args(["--web.listen-address=127.0.0.1:0", "--cluster.listen-address="])
            .stderr(Stdio::piped())
            .spawn()
            .expect("apt-get install prometheus-alertmanager");
        let mut output = BufReader::new(child.stderr.take().expect("piped")).lines().map_while(Result::ok);
        let address = output
            .find_map(|line| {
                let (_, rest) = line.split_once("msg=\"Listening on\" address=")?;
                rest.split_whitespace().next().map(str::to_owned)
            })
            .expect("it says where it listens");
        // Discard further output, so that a full pipe does not block Alertmanager.
        std::thread::spawn(move || output.for_each(drop));
        Self { child, url: format!("http://{address}") }
    }

    fn kill(&mut self) {
        self.child.kill().expect("kills");
        self.child.wait().expect("ends");
    }

    async fn post_json(&self, path: &str, body: Value) {
        let http = reqwest::Client::new();
        let request = http.post(format!("{}{path}", self.url)).header("Content-Type", "application/json");
        let answer = request.body(body.to_string()).timeout(WAIT_TIMEOUT).send().await.expect("an answer");
        assert!(answer.status().is_success(), "{path}: {}", answer.status());
    }
}

impl Drop for AlertmanagerProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn new_adapter(members: &[&AlertmanagerProcess], receiver: &str) -> Alertmanagers {
    // Another test may have installed the provider already.
    pitlane::net::tls::install_crypto_provider();
    let config = AlertmanagersConfig {
        headers: Default::default(),
        urls: members.iter().map(|member| member.url.parse().expect("a URL")).collect(),
        receiver: Some(receiver.to_owned()),
        login: HttpAuth::None,
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        filter: Arc::new(|_| true),
    };
    Alertmanagers::new(config, Arc::new(RealClock)).expect("a good configuration")
}

async fn poll_alerts(members: &[&AlertmanagerProcess], receiver: &str) -> Seen<AlarmsView> {
    new_adapter(members, receiver).poll_alerts().await
}

/// Whether the poll was complete, the number of alerts, and how many of them are suppressed.
fn alert_counts(seen: &Seen<AlarmsView>) -> Option<(bool, usize, usize)> {
    let view = seen.last_value()?;
    Some((view.whole, view.listed.len(), view.listed.iter().filter(|listed| listed.suppressed).count()))
}

/// An alert as Prometheus sends it, which always includes its start time.
fn alert_json(class: &str, starts: Time) -> Value {
    let labels = json!({"alertname": "FanBad", "alarm_class": class, "node": "pve1", "name": "FAN3"});
    json!({"labels": labels, "startsAt": starts.to_string()})
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn polling_a_pair_follows_silences_kills_and_restarts() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut one = AlertmanagerProcess::start(&dir.path().join("one"));
    let mut two = AlertmanagerProcess::start(&dir.path().join("two"));
    let listed = async |members: &[&AlertmanagerProcess], what: &str, expected: (bool, usize, usize)| {
        poll_until(
            what,
            WAIT_TIMEOUT,
            async || poll_alerts(members, "pitlane").await,
            |seen| alert_counts(seen) == Some(expected),
        )
        .await
    };
    listed(&[&one, &two], "nothing fires", (true, 0, 0)).await;

    let now = Time::now();
    one.post_json("/api/v2/alerts", json!([alert_json("fan", now), alert_json("cable", now)])).await;
    let seen = listed(&[&one, &two], "one lists it, and only what is routed to us", (true, 1, 0)).await;
    let view = seen.last_value().expect("known");
    let fan = &view.listed[0];
    assert_eq!(&fan.episode.labels["alarm_class"], "fan");
    assert!(fan.updated_at >= fan.episode.starts_at, "{fan:?}");
    // The receiver must match in full; it is neither a prefix nor a pattern.
    for wrong in ["pitlan", "pit.*"] {
        let seen = poll_alerts(&[&one, &two], wrong).await;
        let words = format!("it has no receiver {wrong}, ");
        assert!(matches!(&seen, Seen::Unknown { why } if why.to_string().contains(&words)), "{seen:?}");
    }

    let ends = time_after(now, Duration::from_secs(3600));
    let silence = json!({
        "matchers": [{"name": "node", "value": "pve1", "isRegex": false, "isEqual": true}],
        "startsAt": now.to_string(), "endsAt": ends.to_string(), "createdBy": "a colleague", "comment": "quiet",
    });
    one.post_json("/api/v2/silences", silence).await;
    listed(&[&one, &two], "silenced, and listed all the same", (true, 1, 1)).await;
    two.post_json("/api/v2/alerts", json!([alert_json("fan", now)])).await;
    listed(&[&one, &two], "what one of them shows is not suppressed", (true, 1, 0)).await;

    two.kill();
    listed(&[&one, &two], "a dead member leaves a hole", (false, 1, 1)).await;
    one.kill();
    match poll_alerts(&[&one, &two], "pitlane").await {
        Seen::Unknown { why: PortError::Unreachable(_) } => {}
        other => panic!("nobody answers: {other:?}"),
    }
    let one = AlertmanagerProcess::start(&dir.path().join("one"));
    let two = AlertmanagerProcess::start(&dir.path().join("two"));
    listed(&[&one, &two], "restarted, they have forgotten it", (true, 0, 0)).await;
    one.post_json("/api/v2/alerts", json!([alert_json("fan", now)])).await;
    listed(&[&one, &two], "told again; the silence is forgotten, too", (true, 1, 0)).await;
    let mut over = alert_json("fan", now);
    over["endsAt"] = json!(Time::now().to_string());
    one.post_json("/api/v2/alerts", json!([over])).await;
    listed(&[&one, &two], "over is no longer listed", (true, 0, 0)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn our_silence_keeps_its_id_until_a_person_changes_it() {
    let dir = tempfile::tempdir().expect("a directory");
    let member = AlertmanagerProcess::start(dir.path());
    let pitlane = new_adapter(&[&member], "pitlane");
    let listed = async || -> Vec<ListedSilence> {
        pitlane.list_silences().await.last_value().expect("it answers").silences.clone()
    };
    let mark = SilenceMark { cluster: "lab".into(), case: CaseId(7), node: "pve1".into() };
    let alertnames = vec!["NodeDown".to_owned(), "Ceph.OSD-Host+Down (x)".to_owned(), "FanBad".to_owned()];
    let ours = DesiredSilence { mark: mark.clone(), cluster_label: None, label: "node".into(), alertnames };
    let hours = |n: u64| time_after(Time::now(), Duration::from_secs(n * 3600));

    pitlane.set_silence(&ours, hours(1)).await.expect("it is set");
    let first = listed().await;
    pitlane.set_silence(&ours, hours(2)).await.expect("it is renewed");
    let second = listed().await;
    assert_eq!((first.len(), second.len(), &first[0].id), (1, 1, &second[0].id));
    assert!(second[0].active && !second[0].edited && second[0].ends_at > first[0].ends_at, "{second:?}");

    // The silence suppresses the named alerts only for this node.
    let now = Time::now();
    let other =
        json!({"labels": {"alertname": "FanBad", "alarm_class": "fan", "node": "pve2"}, "startsAt": now.to_string()});
    member.post_json("/api/v2/alerts", json!([alert_json("fan", now), other])).await;
    let counted = async || alert_counts(&poll_alerts(&[&member], "pitlane").await);
    poll_until("one of two is held back", WAIT_TIMEOUT, counted, |seen| *seen == Some((true, 2, 1))).await;

    // A person saves the silence with other matchers. Alertmanager expires pitlane's silence and creates a new one with
    // the same comment.
    let changed = json!({
        "id": second[0].id, "createdBy": "pitlane", "comment": ours.render_comment(),
        "matchers": [{"name": "node", "value": "pve1", "isRegex": false, "isEqual": true}],
        "startsAt": now.to_string(), "endsAt": hours(1).to_string(),
    });
    member.post_json("/api/v2/silences", changed).await;
    let mut seen = listed().await;
    seen.sort_by_key(|silence| silence.edited);
    let [old, theirs] = &seen[..] else { panic!("{seen:?}") };
    assert!(!old.active && old.id == first[0].id, "{old:?}");
    assert!(theirs.active && theirs.edited && theirs.mark == mark, "{theirs:?}");
    for which in [SilenceSelector::Mark(mark.clone()), SilenceSelector::Id(theirs.id.clone())] {
        pitlane.end_silence(&which).await.expect("none of ours is there");
    }
    assert!(listed().await.iter().any(|silence| silence.active && silence.id == theirs.id), "it was touched");

    pitlane.set_silence(&ours, hours(1)).await.expect("it is set anew");
    pitlane.end_silence(&SilenceSelector::Mark(mark.clone())).await.expect("it ends");
    pitlane.end_silence(&SilenceSelector::Mark(mark)).await.expect("ended twice is ended");
    let active: Vec<String> = listed().await.into_iter().filter(|s| s.active).map(|s| s.id).collect();
    assert_eq!((active.len(), &active[0]), (1, &theirs.id));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn doctor_and_status_name_a_receiver_that_does_not_exist_or_gets_no_alarm() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let member = AlertmanagerProcess::start(&site.path("alertmanager-data"));
    let mut fan = alert_json("fan", Time::now());
    fan["labels"]["severity"] = json!("warning");
    member.post_json("/api/v2/alerts", json!([fan])).await;
    let config = |receiver: &str| {
        let alertmanager = format!("alertmanager: {{urls: [\"{}\"], receiver: {receiver}}}", member.url);
        format!("mode: observe\nceph: {{setup: none}}\n{alertmanager}\n")
    };
    site.write_config(&config("pitlane-webhook"));
    site.start_service().await;
    for (command, code) in
        [(&["doctor"][..], 1), (&["config", "check", "--send"], 1), (&["alerts"], 4), (&["status"], 0)]
    {
        let output = site.run_cli("alice", command).await;
        assert!(output.out.contains("no receiver pitlane-webhook") && output.code == code, "{command:?}: {output:?}");
    }

    site.write_config(&config("others"));
    let output = site.run_cli("alice", &["doctor"]).await;
    assert!(output.code == 1 && output.out.contains("fire (FanBad), and none is routed"), "{output:?}");
    site.write_config(&config("pitlane"));
    let output = site.run_cli("alice", &["doctor"]).await;
    assert!(output.out.contains("alertmanager answers") && !output.out.contains("alertmanager:"), "{output:?}");
}
