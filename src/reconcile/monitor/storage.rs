//! Stores the monitor's records and delivers their alerts, so that the process may end at any moment.
//!
//! The order is: write the record with the new log position and the episodes in its outbox, deliver the episodes, write
//! the record without them. An end before the first write reads the entries again. A later end delivers the same
//! episodes again, which the store recognizes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_decide::monitor::ended_episode;
use pitlane_model::alert::{AlertEpisode, EpisodeKey};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::monitor::record::{LogReadTimes, MonitorRecord};
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_readers::FromJson as _;
use tracing::{info, warn};

use crate::{Ports, Reconciler, TurnInputs, lease};

/// Every write empties the cache of the stored state, which expires after this time anyway.
const LOG_TIMES_WRITTEN_EVERY: Duration = Duration::from_secs(600);

/// What the store holds, as far as this process knows.
#[derive(Default)]
pub(super) struct StoredDocuments {
    by_node: BTreeMap<NodeName, String>,
    log_times_written_at: Option<Time>,
}

impl Reconciler {
    /// Loads the records if that has not happened, and stores those that changed.
    pub(super) async fn store_monitor_changes(&self) -> Result<(), PortError> {
        let inputs = self.current_inputs();
        let mut stored = self.monitor.stored.lock().await;
        let Some(stored) = stored.as_mut() else {
            let has_turned = self.snapshot.borrow().turn_at != Time::MIN;
            if has_turned {
                *stored = Some(self.load_monitor_records(&inputs).await?);
                self.follow_last_turn(&inputs);
            }
            return Ok(());
        };
        loop {
            let Some(node) = self.monitor.lock_state().cluster.take_touched_node() else { break };
            if let Err(why) = self.store_node_record(&inputs.ports, stored, &node).await {
                self.monitor.lock_state().cluster.touch_node(node);
                return Err(why);
            }
        }
        self.store_log_read_times(&inputs.ports, stored).await
    }

    async fn load_monitor_records(
        &self,
        TurnInputs { ports, rules }: &TurnInputs,
    ) -> Result<StoredDocuments, PortError> {
        let documents = ports.records.read_records_as_json(MonitorRecord::KIND, RecordFilter::All).await?;
        let mut stored = StoredDocuments::default();
        let mut records = Vec::new();
        if rules.monitor.is_enabled() || !documents.is_empty() {
            let times = ports.records.read_records_as_json(LogReadTimes::KIND, RecordFilter::All).await?;
            let times = times.first().and_then(|doc| LogReadTimes::from_json(doc.as_bytes()).ok());
            stored.log_times_written_at = times.as_ref().map(|times| times.written_at);
            for doc in documents {
                let Some(record) = parse_record_or_warn(&doc) else { continue };
                let log_read_at = times.as_ref().and_then(|times| times.read_at.get(&record.node).copied());
                stored.by_node.insert(record.node.clone(), doc);
                records.push((record, log_read_at));
            }
            self.end_alerts_without_record(ports, &records).await?;
        }
        let mut state = self.monitor.lock_state();
        for (record, log_read_at) in records {
            state.cluster.restore_record(record, log_read_at);
        }
        state.is_loaded = true;
        Ok(stored)
    }

    /// Ends the monitor's alerts whose record is lost, since nothing else would. A fault that lasts fires anew.
    async fn end_alerts_without_record(
        &self,
        ports: &Ports,
        records: &[(MonitorRecord, Option<Time>)],
    ) -> Result<(), PortError> {
        let mut tracked: BTreeSet<EpisodeKey> = BTreeSet::new();
        for (record, _) in records {
            let firing = record.alerts.values().flat_map(|alert| &alert.firing);
            tracked.extend(firing.chain(&record.outbox).map(AlertEpisode::key));
        }
        let episodes = self.snapshot.borrow().observed.episodes.clone();
        let is_orphan = |episode: &&AlertEpisode| {
            episode.is_firing()
                && AlertOrigin::of_labels(&episode.labels) == AlertOrigin::Monitor
                && !tracked.contains(&episode.key())
        };
        let now = ports.clock.now();
        let ended: Vec<_> = episodes.iter().filter(is_orphan).map(|episode| ended_episode(episode, now)).collect();
        if ended.is_empty() { Ok(()) } else { self.deliver_episodes(ports, &ended).await }
    }

    async fn store_node_record(
        &self,
        ports: &Ports,
        stored: &mut StoredDocuments,
        node: &NodeName,
    ) -> Result<(), PortError> {
        let (write, outbox) = {
            let state = self.monitor.lock_state();
            let Some(record) = state.cluster.record_of(node) else { return Ok(()) };
            (if record.is_empty() { record.to_removal() } else { record.to_write() }, record.outbox.clone())
        };
        let expected = stored.by_node.get(node);
        let doc = write.doc.clone();
        if expected != doc.as_ref() {
            require_lease(ports)?;
            if !ports.records.compare_and_write_record(expected.cloned(), write).await? {
                return self.adopt_stored_record(ports, stored, node).await;
            }
            stored.set_document(node, doc);
        }
        if !outbox.is_empty() {
            self.deliver_episodes(ports, &outbox).await?;
            self.monitor.lock_state().cluster.confirm_delivery(node, &outbox);
        } else if !stored.by_node.contains_key(node) {
            self.monitor.lock_state().cluster.forget_node_if_unwatched(node);
        }
        Ok(())
    }

    /// Continues from the stored record, which the previous leader wrote late, or a write that was reported as failed.
    /// What was concluded since is dropped; the reads from its log position bring it back.
    async fn adopt_stored_record(
        &self,
        ports: &Ports,
        stored: &mut StoredDocuments,
        node: &NodeName,
    ) -> Result<(), PortError> {
        let filter = RecordFilter::Key(node.to_string());
        let doc = ports.records.read_records_as_json(MonitorRecord::KIND, filter).await?.pop();
        if doc.as_ref() == stored.by_node.get(node) {
            return Err(PortError::Refused(format!("the monitor's record of {node} was not written")));
        }
        let mut state = self.monitor.lock_state();
        // Without a usable record, keep what is in memory and write that.
        match doc.as_deref().and_then(parse_record_or_warn) {
            Some(record) => state.cluster.restore_record(record, None),
            None => state.cluster.touch_node(node.clone()),
        }
        state.followed = Default::default();
        stored.set_document(node, doc);
        Ok(())
    }

    async fn deliver_episodes(&self, ports: &Ports, episodes: &[AlertEpisode]) -> Result<(), PortError> {
        require_lease(ports)?;
        let counts = ports.store.ingest_alerts(episodes.to_vec()).await?;
        if counts.new + counts.resolved > 0 {
            self.wake.notify_one();
            for episode in episodes {
                let label = |name| episode.labels.get(name).unwrap_or_default();
                // A fault that began and ended between two polls is delivered only once, with its end.
                let state = match episode.ends_at {
                    None => "fires".to_owned(),
                    Some(end) => format!("fired for {} s and is resolved", age_at(end, episode.starts_at).as_secs()),
                };
                info!(
                    "hardware monitor: {} about {} of {} {state}",
                    label("alertname"),
                    label("component"),
                    label("node")
                );
            }
        }
        Ok(())
    }

    async fn store_log_read_times(&self, ports: &Ports, stored: &mut StoredDocuments) -> Result<(), PortError> {
        let now = ports.clock.now();
        if stored.log_times_written_at.is_some_and(|at| is_within_last(now, at, LOG_TIMES_WRITTEN_EVERY)) {
            return Ok(());
        }
        let times = LogReadTimes { written_at: now, read_at: self.monitor.lock_state().cluster.log_read_times() };
        if !times.read_at.is_empty() {
            require_lease(ports)?;
            ports.records.write_records(vec![times.to_write()]).await?;
            stored.log_times_written_at = Some(now);
        }
        Ok(())
    }
}

impl StoredDocuments {
    fn set_document(&mut self, node: &NodeName, doc: Option<String>) {
        match doc {
            Some(doc) => self.by_node.insert(node.clone(), doc),
            None => self.by_node.remove(node),
        };
    }
}

fn parse_record_or_warn(doc: &str) -> Option<MonitorRecord> {
    let warn =
        |why| warn!("a stored record of the hardware monitor cannot be read, so its node is learned anew: {why}");
    MonitorRecord::from_json(doc.as_bytes()).map_err(warn).ok()
}

fn require_lease(ports: &Ports) -> Result<(), PortError> {
    let is_held = lease::may_start_action(&*ports.lease);
    is_held.then_some(()).ok_or_else(|| PortError::Refused("this instance's lease of the cluster has ended".to_owned()))
}
