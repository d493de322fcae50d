//! Tests the built-in hardware monitor with the real program and real BMC software. Only Proxmox is simulated, behind its
//! HTTP API. There is no Prometheus and no Alertmanager.

mod capture;
mod fan_story;
pub mod in_band;
mod ipmi;
mod ipmi_adapter;
mod power_supply;
mod redfish;

use std::fs;
use std::path::Path;
use std::time::Duration;

use pitlane::model::api::hardware::{HardwareReport, NodeHardwareView};
use pitlane::model::monitor::reading::MonitorSource;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;

use crate::end_to_end::alarm_chain::replace_setting;
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};

/// A pitlane installation with the shipped policies, whose monitor reads the BMC of pve1.
struct MonitoredSite {
    site: TestSite,
    poll_every: Duration,
}

/// An alert episode in pitlane's store.
#[derive(Clone, Debug, PartialEq, Eq)]
struct StoredEpisode {
    class: String,
    component: String,
    has_ended: bool,
}

impl MonitoredSite {
    /// Starts pitlane and waits until its first poll is stored, so that it may be killed. `describe_bmc` returns pve1's
    /// entry of `bmc.nodes`, in braces.
    async fn start(poll_every: Duration, describe_bmc: impl FnOnce(&TestSite) -> String) -> Self {
        let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_vm(201, "pve2").build();
        // The simulated clocks run at normal speed, because the fan policy checks the node's time.
        let mut site = TestSite::new(world, 1.0).await;
        copy_shipped_policies(&site);
        let bmc = describe_bmc(&site);
        let seconds = poll_every.as_secs();
        site.write_config(&format!(
            "mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{bmc: true, poll_every: {seconds}s}}\n\
             bmc:\n  nodes:\n    pve1: {bmc}\n"
        ));
        let started = Time::now();
        site.start_service().await;
        let monitored = Self { site, poll_every };
        monitored.wait_for_poll_after(started).await;
        monitored.wait_for_stored_log_position().await;
        monitored
    }

    async fn fetch_hardware(&self) -> Option<NodeHardwareView> {
        let report = self.site.api_get("/api/v1/nodes/pve1/hardware").await?;
        serde_json::from_value::<HardwareReport>(report).expect("a hardware report").nodes.pop()
    }

    /// When the last successful reads of the sensors and of the event log began.
    async fn fetch_poll_times(&self) -> [Option<Time>; 2] {
        let sources = self.fetch_hardware().await.map(|view| view.sources).unwrap_or_default();
        [MonitorSource::BmcSummary, MonitorSource::BmcEventLog]
            .map(|wanted| sources.iter().find(|source| source.source == wanted).and_then(|source| source.read_at))
    }

    /// Waits until both the sensors and the event log have been read after `time`.
    async fn wait_for_poll_after(&self, time: Time) {
        let is_later = |times: &[Option<Time>; 2]| times.iter().all(|read_at| *read_at >= Some(time));
        let limit = self.poll_every + EVENT_TIMEOUT;
        self.site.wait_until("the BMC is polled", limit, async || self.fetch_poll_times().await, is_later).await;
    }

    /// A poll is shown before it is stored. Without a stored position, the next start takes the whole log for old.
    async fn wait_for_stored_log_position(&self) {
        let query = "SELECT EXISTS (SELECT 1 FROM records WHERE kind = 'monitor-node' AND doc ->> 'log' IS NOT NULL)";
        let is_stored = async || self.open_store().query_row(query, [], |row| row.get::<_, bool>(0)).expect("a query");
        self.site.wait_until("the log position is stored", EVENT_TIMEOUT, is_stored, |is_stored| *is_stored).await;
    }

    fn open_store(&self) -> rusqlite::Connection {
        let flags = rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY;
        rusqlite::Connection::open_with_flags(self.site.path("state/pitlane.db"), flags).expect("its store")
    }

    /// All episodes, oldest first.
    fn read_stored_episodes(&self) -> Vec<StoredEpisode> {
        let db = self.open_store();
        let mut query =
            db.prepare("SELECT labels, ends_at IS NOT NULL FROM episodes ORDER BY starts_at").expect("a query");
        let rows = query.query_map([], |row| Ok((row.get::<_, String>(0)?, row.get::<_, bool>(1)?))).expect("a query");
        let episodes = rows.map(|row| {
            let (labels, has_ended) = row.expect("a row");
            let labels: Value = serde_json::from_str(&labels).expect("labels in JSON");
            let label = |name: &str| labels[name].as_str().unwrap_or_default().to_owned();
            StoredEpisode { class: label("alarm_class"), component: label("component"), has_ended }
        });
        episodes.collect()
    }

    /// Asserts that the store holds exactly one ended episode for each of these stops of a fan, once it has caught up.
    async fn assert_stored_stops(&self, fans: &[&str]) {
        let stop =
            |fan: &&str| StoredEpisode { class: "fan".to_owned(), component: (*fan).to_owned(), has_ended: true };
        let sort_by_fan = |mut episodes: Vec<StoredEpisode>| {
            episodes.sort_by(|one, other| one.component.cmp(&other.component));
            episodes
        };
        let expected = sort_by_fan(fans.iter().map(stop).collect());
        self.wait_for_poll_after(Time::now()).await;
        let stored = async || sort_by_fan(self.read_stored_episodes());
        let has_caught_up =
            |stored: &Vec<StoredEpisode>| stored.len() >= fans.len() && stored.iter().all(|episode| episode.has_ended);
        let stored = self.site.wait_until("each stop is stored", EVENT_TIMEOUT, stored, has_caught_up).await;
        assert_eq!(stored, expected, "{}", self.site.log_tail());
    }
}

/// Copies the shipped policies. Only the times of the fan policy are changed.
fn copy_shipped_policies(site: &TestSite) {
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("policies")).expect("the shipped policies") {
        let entry = entry.expect("a file");
        let name = entry.file_name().to_string_lossy().into_owned();
        let mut text = fs::read_to_string(entry.path()).expect("a policy");
        if name == "fan.yaml" {
            for key in ["steady_for: ", "within: ", "soak: "] {
                replace_setting(&mut text, key, &format!("{key}45s"));
            }
        }
        site.write_file(&format!("policies/{name}"), &text);
    }
}
