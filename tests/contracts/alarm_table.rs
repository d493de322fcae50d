//! Checks what pitlane decides for every recording of a real Alertmanager, twice: from the webhook deliveries at their
//! recorded times, and from polling the API alone. The real loop runs in observe mode on a simulated cluster with the
//! recording's clock, so the journal holds its decisions.
//!
//! The expected output is `tests/data/alarms/decisions`. `PITLANE_BLESS=1` rewrites it; review the diff line by line.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use pitlane::adapters::alertmanager::parse_delivery;
use pitlane::adapters::store::SqlStore;
use pitlane::config::{Mistakes, policy};
use pitlane::model::alert::silence::{DesiredSilence, SilencesView};
use pitlane::model::alert::{AlertEpisode, EpisodeKey, ListedAlert};
use pitlane::model::fault::FaultKey;
use pitlane::model::observed::{AlarmsView, SensorReading};
use pitlane::model::rules::{AlarmsSetup, FaultResponse, Policy, Rules, SensorQuery};
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::step::StepOutcome;
use pitlane::model::time::{Time, age_at, time_after};
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::ReadingSource;
use pitlane::ports::{AlarmPort, ArchivePort, Clock, LoopMetrics, SensorPort, SilenceSelector, StorePort};
use pitlane::reconcile::{Ports, Reconciler};
use pitlane::sim::world::SimActor;
use pitlane::sim::{SimCluster, SimulatedPorts};
use serde_json::Value;

use crate::minimal_ports::minimal_ports;

/// For recordings in which no delivery ends an episode: when the API stopped listing it, in seconds after the start,
/// taken from the recording's timeline.
const UNLISTED_AFTER_SECS: [(&str, f64); 2] = [("restart-nobody-resends", 5.03), ("send-resolved-false", 4.001)];

/// The class and matchers of extra policies, for recordings whose alerts have the class `fans` or no class.
const EXTRA_POLICIES: [(&str, &str); 2] = [
    ("fans", "'alarm_class=\"fans\"'"),
    ("unclassed", "'alarm_class=\"\"', 'alertname=~\"IpmiFanSpeedBad|NoNode|Odd|Lüfter.*\"'"),
];

/// The policies' periods are divided by this, because two seconds in the recordings stand for a minute in production.
const TIME_SCALE: u32 = 30;

/// The loop's interval between turns while a case is open.
const TURN_INTERVAL: Duration = Duration::from_secs(10);
/// Long enough for an alert that Alertmanager has stopped listing to end.
const RUN_AFTER_LAST_DELIVERY: Duration = Duration::from_secs(240);

struct NoMetrics;

impl LoopMetrics for NoMetrics {
    fn record_turn(&self, _: Duration, _: &TurnSnapshot) {}
    fn record_read(&self, _: ReadingSource, _: Result<(), &PortError>) {}
    fn record_step(&self, _: &str, _: &StepOutcome) {}
}

/// An Alertmanager API that lists each episode for as long as the recording says it did.
struct RecordedAlarmApi {
    ports: SimulatedPorts,
    /// Each episode, with the time at which the API stopped listing it.
    listed: Vec<(AlertEpisode, Time)>,
}

#[async_trait]
impl AlarmPort for RecordedAlarmApi {
    async fn poll_alerts(&self) -> Seen<AlarmsView> {
        let now = self.ports.now();
        let fires = |(episode, until): &&(AlertEpisode, Time)| episode.starts_at <= now && now < *until;
        let listed = self.listed.iter().filter(fires).map(|(episode, _)| ListedAlert {
            episode: AlertEpisode { received_at: now, ends_at: None, ..episode.clone() },
            updated_at: now,
            suppressed: false,
        });
        let view = AlarmsView { whole: true, listed: listed.collect(), ..AlarmsView::default() };
        Seen::known(view, now)
    }

    async fn list_silences(&self) -> Seen<SilencesView> {
        Seen::NotAsked
    }

    async fn set_silence(&self, _: &DesiredSilence, _: Time) -> Result<(), PortError> {
        Err(PortError::Refused("recordings are not to be changed".to_owned()))
    }

    async fn end_silence(&self, _: &SilenceSelector) -> Result<(), PortError> {
        Err(PortError::Refused("recordings are not to be changed".to_owned()))
    }
}

/// Sensors that have no samples, because the recordings contain only alerts.
struct NoSensorSamples;

#[async_trait]
impl SensorPort for NoSensorSamples {
    async fn read_sensor(&self, _: &FaultKey, _: &SensorQuery) -> Seen<SensorReading> {
        PortError::BadResponse("no sample: the query returns no data".to_owned()).into()
    }
}

#[tokio::test]
async fn every_recording_is_decided_as_the_table_says() {
    let mut told = String::new();
    for file in recording_files() {
        let recording = AlarmRecording::from_file(&file);
        let _ = write!(told, "== {}: {}\n-- delivered\n", recording.name, recording.title);
        told.push_str(&describe_decisions(&recording, AlarmsSetup::Delivered).await);
        told.push_str("-- polled\n");
        told.push_str(&describe_decisions(&recording, AlarmsSetup::Polled).await);
        told.push('\n');
    }
    let table = recordings_dir().join("decisions");
    if std::env::var_os("PITLANE_BLESS").is_some() {
        std::fs::write(&table, &told).expect("the table is writable");
        return;
    }
    let expected = std::fs::read_to_string(&table).expect("the table is there");
    for (n, (actual, expected)) in told.lines().zip(expected.lines()).enumerate() {
        assert_eq!(actual, expected, "line {} of {}", n + 1, table.display());
    }
    assert_eq!(told.lines().count(), expected.lines().count(), "lines of {}", table.display());
}

struct AlarmRecording {
    name: String,
    title: String,
    began: Time,
    /// The time and body of each delivery, oldest first.
    deliveries: Vec<(Time, Vec<u8>)>,
}

impl AlarmRecording {
    fn from_file(file: &Path) -> Self {
        let name = file.file_stem().expect("a name").to_string_lossy().into_owned();
        let text = std::fs::read(file).expect("readable");
        let document: Value = serde_json::from_slice(&text).expect("a recording is JSON");
        let began: Time = document["t0"].as_str().and_then(|text| text.parse().ok()).expect("t0");
        let mut deliveries: Vec<(Time, Vec<u8>)> = document["deliveries"]
            .as_array()
            .expect("a list")
            .iter()
            // Include deliveries that the recorded receiver answered with an error, because pitlane would have accepted
            // them.
            .map(|delivery| {
                let since = Duration::from_secs_f64(delivery["t"].as_f64().expect("seconds"));
                (time_after(began, since), delivery["body"].to_string().into_bytes())
            })
            .collect();
        deliveries.sort_by_key(|(at, _)| *at);
        let title = document["title"].as_str().unwrap_or_default().to_owned();
        Self { name, title, began, deliveries }
    }

    /// Returns every delivered episode, with the time until which the API listed it.
    fn listed_episodes(&self) -> Vec<(AlertEpisode, Time)> {
        let mut all: BTreeMap<EpisodeKey, AlertEpisode> = BTreeMap::new();
        for (at, body) in &self.deliveries {
            for episode in parse_delivery(body, *at).expect("a delivery").episodes {
                all.entry(episode.key()).and_modify(|known| known.merge_delivery(&episode)).or_insert(episode);
            }
        }
        let unlisted = UNLISTED_AFTER_SECS.iter().find(|(name, _)| *name == self.name);
        let unlisted = unlisted.map(|(_, secs)| time_after(self.began, Duration::from_secs_f64(*secs)));
        let until = |episode: &AlertEpisode| episode.ends_at.or(unlisted).unwrap_or(Time::MAX);
        all.into_values().map(|episode| (episode.clone(), until(&episode))).collect()
    }
}

async fn describe_decisions(recording: &AlarmRecording, how: AlarmsSetup) -> String {
    let first = recording.deliveries.first().map_or(recording.began, |(at, _)| *at);
    let began = recording.began.min(first);
    let ports = SimulatedPorts::new(SimCluster::builder(9).starting_at(began).build());
    let store = Arc::new(SqlStore::in_memory(Arc::new(ports.clone())));
    let rules = scaled_rules(how);
    let api = RecordedAlarmApi { ports: ports.clone(), listed: recording.listed_episodes() };
    let outside = Ports {
        sensors: Some(Arc::new(NoSensorSamples)),
        alarms: (how == AlarmsSetup::Polled).then(|| Arc::new(api) as Arc<dyn AlarmPort>),
        tickets: Arc::new(ports.clone()),
        meter: Arc::new(NoMetrics),
        ..minimal_ports(&ports, &store)
    };
    let reconciler = Reconciler::new(outside, rules.clone(), Arc::default());
    let snapshot = reconciler.subscribe_snapshots();
    let mut unplaced: BTreeMap<String, usize> = BTreeMap::new();
    let mut counted = std::collections::BTreeSet::new();
    let last = recording.deliveries.last().map_or(began, |(at, _)| *at);
    let end = time_after(last, RUN_AFTER_LAST_DELIVERY);
    let mut coming = recording.deliveries.iter().peekable();
    while ports.now() < end {
        reconciler.run_turn().await.expect("the memory does not fail");
        let seen = Arc::clone(&snapshot.borrow());
        for alert in &seen.display.unplaced {
            if counted.insert(alert.fingerprint.clone()) {
                let told = seen.observed.episodes.iter().find(|e| e.fingerprint == alert.fingerprint);
                let name = told.and_then(|episode| episode.labels.get("alertname"));
                let name = name.unwrap_or("without a name");
                *unplaced.entry(format!("{name}: {}", alert.why)).or_default() += 1;
            }
        }
        let pause = time_after(ports.now(), TURN_INTERVAL).min(end);
        match coming.next_if(|(at, _)| how == AlarmsSetup::Delivered && *at <= pause) {
            Some((at, body)) => {
                ports.lock_cluster().advance_to(*at);
                store.ingest_alerts(parse_delivery(body, *at).expect("a delivery").episodes).await.expect("stores");
            }
            None => ports.lock_cluster().advance_to(pause),
        }
    }
    assert!(
        ports.lock_cluster().count_effects_by(SimActor::Pitlane).is_empty(),
        "{}: it only observes",
        recording.name
    );
    let mut told = String::new();
    for (_, entry) in store.read_journal(None, 0, 10_000).await.expect("reads") {
        let case = entry.case.map_or_else(String::new, |case| format!("case {case}  "));
        let what = entry.what.to_string().escape_debug().to_string();
        let _ = writeln!(told, "{:>4} s  {case}{what}", age_at(entry.at, began).as_secs());
    }
    for fault in &snapshot.borrow().display.faults {
        let key = &fault.key;
        let starts = fault.count_failures_since(Time::UNIX_EPOCH);
        let now = if fault.is_firing() { "fires" } else { "quiet" };
        let drains = action_suffix(rules.find_policy(&fault.policy));
        let key = key.to_string().escape_debug().to_string();
        let _ = writeln!(told, "        {key}: {now} at the end, episodes {starts}{drains}");
    }
    for (why, alerts) in unplaced {
        let _ = writeln!(told, "        {alerts} unplaced: {why}");
    }
    told.lines().map(truncate_line).collect()
}

/// Truncates a line of the table to 160 characters and adds a newline.
fn truncate_line(line: &str) -> String {
    let mut short: String = line.chars().take(160).collect();
    if short.len() < line.len() {
        short.push('…');
    }
    short + "\n"
}

/// Returns a suffix that describes the policy's action, or nothing for a drain.
fn action_suffix(policy: Option<&Policy>) -> &'static str {
    match policy.map(|policy| policy.respond.action) {
        None | Some(FaultResponse::Drain) => "",
        Some(FaultResponse::InPlace) => "; served in place",
        Some(FaultResponse::Page) => "; a person is called",
        Some(FaultResponse::Record) => "; only recorded",
    }
}

fn scaled_rules(how: AlarmsSetup) -> Rules {
    let dir = tempfile::tempdir().expect("a directory");
    for (class, matchers) in EXTRA_POLICIES {
        let text = format!(
            "policy: {class}\nmatch: [{matchers}]\ncomponent_labels: [name]\n\
             confirm: {{steady_for: 10m, or_episodes: 3, within: 1h, clears_after: 30m}}\n\
             respond: {{action: drain, mode: approve, time_box: 4h}}\n\
             work_order:\n  title: \"{{{{ node }}}}: {class}\"\n  checklist: [look]\n\
             sensor:\n  promql: 'up == bool 1'\n\
             prove: {{soak: 2h, checks: [alerts_clear]}}\n"
        );
        std::fs::write(dir.path().join(format!("{class}.yaml")), text).expect("writable");
    }
    let mut mistakes = Mistakes::default();
    let mut policies = policy::load_policies(None, &mut mistakes);
    let extra = policy::load_policies(Some(dir.path()), &mut mistakes);
    policies.extend(extra.into_iter().filter(|policy| policy.name.as_str() != "manual"));
    assert_eq!(mistakes.to_string(), "", "the table's own policies");
    for policy in &mut policies {
        let confirm = &mut policy.confirm;
        for span in [&mut confirm.steady_for, &mut confirm.within, &mut confirm.clears_after] {
            span.0 /= TIME_SCALE;
        }
    }
    Rules { alarms: how, ..policy::minimal_rules(policies) }
}

fn recordings_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/alarms")
}

fn recording_files() -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = std::fs::read_dir(recordings_dir())
        .expect("the recordings are there")
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|ending| ending == "json"))
        .collect();
    all.sort();
    assert!(all.len() >= 23, "only {} recordings", all.len());
    all
}
