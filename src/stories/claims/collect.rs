//! Collects a story's facts from the simulated cluster, from the store, and from what the harness saw on the way.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::api::recovery::RecoveryPlan;
use pitlane_model::case::Case;
use pitlane_model::ids::{CaseId, GuestId, RequestId};
use pitlane_model::journal::{CaseEvent, JournalEvent, PlanEvent, UpdateEvent};
use pitlane_model::notice::{Notice, NoticeUrgency};
use pitlane_model::request::RequestReply;
use pitlane_model::rounds::Round;
use pitlane_model::time::{Time, age_at};
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::Wait;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimActor;
use pitlane_sim::world::guest_disks::{SimDisk, SimDiskData};
use serde_json::{Value, json};

use super::facts::{FactKind, StoryFact, flatten_fields};
use crate::cluster_stop::name_of_phase;
use crate::harness::StoryRunner;
use crate::listed_volumes::{volumes_listed_as_kept, volumes_listed_as_outdated};

/// The facts so far. The harness records those that cannot be read at the end of the story.
#[derive(Clone)]
pub(crate) struct StoryObservations {
    began: Time,
    facts: Vec<StoryFact>,
    last_waits: BTreeMap<CaseId, Option<Wait>>,
}

impl StoryObservations {
    pub(crate) fn new(began: Time) -> Self {
        Self { began, facts: Vec::new(), last_waits: BTreeMap::new() }
    }

    pub(crate) fn record_event(&mut self, at: Time, words: &[String]) {
        self.record_with_text(at, FactKind::Event, &Value::Null, words.join(" "));
    }

    pub(crate) fn record_delivery(&mut self, at: Time, notice: &Notice) {
        let kind = match notice.urgency {
            NoticeUrgency::Page => FactKind::Paged,
            NoticeUrgency::Tell => FactKind::Told,
        };
        let fields = json!({"case": notice.case, "node": notice.node, "resolves": !notice.ends.is_empty()});
        self.record_with_text(at, kind, &fields, notice.id.to_string());
    }

    pub(crate) fn record_changed_waits(&mut self, at: Time, cases: &[Case]) {
        for case in cases {
            if self.last_waits.get(&case.id) == Some(&case.wait) {
                continue;
            }
            self.last_waits.insert(case.id, case.wait.clone());
            if let Some(wait) = &case.wait {
                self.record(at, FactKind::Waits, &json!({"case": case.id, "wait": wait}));
            }
        }
    }

    pub(crate) fn record_verdict(&mut self, at: Time, node: &str, verdict: &Verdict) {
        let answer = if verdict.is_clear() { "yes" } else { "no" };
        self.record(at, FactKind::Shown, &json!({"answer": answer, "node": node, "wait": verdict.blocking_reasons()}));
        for warning in verdict.warnings() {
            self.record(at, FactKind::Warned, &json!(warning));
        }
    }

    pub(crate) fn record_round_warnings(&mut self, at: Time, round: &Round) {
        let Some(plan) = round.latest_plan() else { return };
        for warning in &plan.warnings {
            self.record_with_text(at, FactKind::Warned, &Value::Null, warning.clone());
        }
    }

    /// Records whether a page allowed the technician to switch the node off, or to pull its disk.
    pub(crate) fn record_clearance(&mut self, at: Time, node: &str, is_safe: bool) {
        let answer = if is_safe { "safe" } else { "unsafe" };
        self.record(at, FactKind::Shown, &json!({"answer": answer, "node": node}));
    }

    /// A volume that is in both lists counts as outdated, because an operator may delete it.
    pub(crate) fn record_listed_volumes(&mut self, at: Time, plan: &RecoveryPlan) {
        self.facts.retain(|fact| fact.kind != FactKind::Volume);
        let outdated = volumes_listed_as_outdated(plan);
        for volume in outdated.iter().chain(&volumes_listed_as_kept(plan)) {
            let listed = if outdated.contains(volume) { "outdated" } else { "kept" };
            self.record(at, FactKind::Volume, &json!({"volume": volume, "listed": listed}));
        }
    }

    fn record(&mut self, at: Time, kind: FactKind, fields: &Value) {
        self.record_with_text(at, kind, fields, String::new());
    }

    fn record_with_text(&mut self, at: Time, kind: FactKind, fields: &Value, text: String) {
        self.facts.push(StoryFact { at: age_at(at, self.began), kind, fields: flatten_fields("", fields), text });
    }

    fn record_journal_entry(&mut self, at: Time, case: Option<CaseId>, event: &JournalEvent) {
        let fields = json!({"case": case, "event": event});
        self.record(at, FactKind::Journal, &fields);
        match event {
            JournalEvent::Case(CaseEvent::Waits { .. }) | JournalEvent::Update(UpdateEvent::RoundWaits { .. }) => {
                self.record(at, FactKind::Waits, &fields);
            }
            JournalEvent::Plan(PlanEvent::Warned { .. }) => self.record(at, FactKind::Warned, &fields),
            _ => {}
        }
    }

    fn record_actions(&mut self, world: &SimCluster) {
        for effect in world.effects.iter().filter(|effect| effect.by == SimActor::Pitlane) {
            self.record(effect.at, FactKind::Did, &json!({"action": effect.kind, "on": effect.subject}));
        }
        for task in &world.tasks {
            // Only the saved form of a task shows where it migrates to.
            if let Some(target) = json!(task).pointer("/work/Moving/call/target") {
                let fields = json!({"guest": task.guest, "from": task.node, "to": target});
                self.record(task.started, FactKind::Migrate, &fields);
            }
        }
    }

    fn record_final_disks(&mut self, world: &SimCluster, id: GuestId) {
        let earlier = world.earlier_contents_of(id).flat_map(|content| &content.setup.disks);
        let mut absent: BTreeSet<String> = earlier.map(|disk| disk.key.clone()).collect();
        for SimDisk { config, data } in world.disks_of_guest(id) {
            absent.remove(&config.key);
            let data = match data {
                _ if world.guests[&id].volumes.missing.contains(&config.volume) => "missing",
                SimDiskData::Intact(_) => "intact",
                SimDiskData::Restored(_) => "restored",
                SimDiskData::Empty => "empty",
            };
            let fields = json!({"guest": id, "key": config.key, "data": data, "storage": config.storage_name()});
            self.record(world.now, FactKind::Disk, &fields);
        }
        for key in absent {
            self.record(world.now, FactKind::Disk, &json!({"guest": id, "key": key, "data": "absent"}));
        }
    }

    fn record_final_cluster(&mut self, world: &SimCluster) {
        for (_, failure) in &world.safety.stop_judge.failures {
            self.record_with_text(world.now, FactKind::Harm, &Value::Null, failure.clone());
        }
        for (name, node) in &world.nodes {
            let power = if node.is_powered() { "on" } else { "off" };
            self.record(world.now, FactKind::Node, &json!({"node": name, "power": power}));
        }
        self.record(world.now, FactKind::Cluster, &json!({"ha": if world.ha.armed { "armed" } else { "disarmed" }}));
        for (id, guest) in &world.guests {
            let state = format!("{:?}", guest.run).to_lowercase();
            let changed = world.origin.contains_key(id) && !world.is_in_initial_state(*id);
            let fields = json!({"guest": id, "node": guest.node, "state": state, "changed": changed});
            self.record(world.now, FactKind::Guest, &fields);
            let devices = guest.devices.len() + guest.hardware.mapped.len();
            self.record(world.now, FactKind::Guest, &json!({"id": id, "gib": guest.memory >> 30, "devices": devices}));
            self.record_final_disks(world, *id);
        }
        for id in world.origin.keys().filter(|id| !world.guests.contains_key(id)) {
            self.record(world.now, FactKind::Guest, &json!({"guest": id, "changed": true}));
        }
        let mut record_flag = |flag: &str, node: String| {
            self.record(world.now, FactKind::Held, &json!({"flag": flag, "node": node}));
        };
        for node in world.ha.maintenance_by.keys() {
            record_flag("maintenance", node.to_string());
        }
        for host in world.ceph.iter().flat_map(|ceph| ceph.host_noout.keys()) {
            record_flag("noout", host.to_string());
        }
        for (node, machine) in &world.machines {
            if machine.bmc.iter().any(|bmc| !bmc.lit.is_empty()) {
                record_flag("locate", node.to_string());
            }
        }
        for silence in world.silences.values().filter(|silence| silence.ends_at > world.now) {
            record_flag("silence", silence.silenced_node().to_string());
        }
    }
}

impl StoryRunner {
    /// All facts of the story, in the order of time.
    pub async fn collect_facts(&self) -> Result<Vec<StoryFact>, String> {
        let now = self.now();
        let mut seen = self.observations.clone();
        for (seq, entry) in self.store.read_journal(None, 0, 10_000).await.map_err(|why| why.to_string())? {
            let at = self.entry_times.get(&seq).copied().unwrap_or(entry.at);
            seen.record_journal_entry(at, entry.case, &entry.what);
        }
        for (at, _, line) in self.history_lines().await? {
            seen.record_with_text(at, FactKind::Says, &Value::Null, line);
        }
        seen.record_actions(&self.ports.lock_cluster());
        seen.record_final_cluster(&self.ports.lock_cluster());
        for channel in &self.rules.notify.page {
            seen.record(now, FactKind::Channel, &json!({"name": channel}));
        }
        for case in self.store.cached_cases().await?.iter() {
            let wait = if case.is_open() { case.wait.as_ref() } else { None };
            let phase = case.phase.name().to_string();
            seen.record(now, FactKind::Case, &json!({"id": case.id, "phase": phase, "wait": wait}));
        }
        if let Some(stop) = self.read_cluster_stop().await? {
            seen.record(now, FactKind::Cluster, &json!({"phase": name_of_phase(&stop), "wait": stop.wait}));
            let people: Vec<String> = stop.ordered_by().iter().map(ToString::to_string).collect();
            seen.record(now, FactKind::Cluster, &json!({"ordered_by": people.join(",")}));
        }
        for (index, round) in self.rounds_oldest_first().await?.iter().enumerate() {
            let state = round.status.round_end().map_or_else(|| json!("open"), |end| json!(end.how));
            seen.record(now, FactKind::Round, &json!({"number": index + 1, "state": state}));
        }
        for number in 1..=self.request_count {
            for id in [format!("ask-{number:03}"), format!("recovery-{number:03}")] {
                let reply = match self.store.find_reply(&RequestId(id)).await.map_err(|why| why.to_string())? {
                    Some(RequestReply::Accepted { .. }) => "accepted",
                    Some(RequestReply::Refused { .. }) => "refused",
                    None => continue,
                };
                seen.record(now, FactKind::Request, &json!({"number": number, "reply": reply}));
            }
        }
        seen.facts.sort_by_key(|fact| fact.at);
        Ok(seen.facts)
    }
}
