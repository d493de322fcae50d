//! How a node's power state and its case affect the monitor. A server that is off has no turning fans, and a technician
//! pulls parts: neither is a fault. What is still wrong afterwards is found by the reads that follow.

use std::time::Duration;

use pitlane_model::case::{Case, Handover, Phase, PhaseName, Worker};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading};
use pitlane_model::monitor::record::{NodeCondition, PartId, TrackedPart};
use pitlane_model::observed::PartSource;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use super::MonitorTime;
use super::identity::name_of_unidentified_part;
use super::node::NodeMonitor;

/// The BMC shows that a server was switched off up to this long before a turn sees the node offline.
const OFFLINE_NOTICE_DELAY: Duration = Duration::from_secs(180);

/// Whether bad readings of this class are expected in this condition, and so raise no alert.
pub(super) fn is_excused(condition: NodeCondition, class: PartClass) -> bool {
    match condition {
        NodeCondition::InService => false,
        NodeCondition::DiskWork => {
            matches!(class, PartClass::Disk | PartClass::ZfsPool | PartClass::StorageController | PartClass::System)
        }
        NodeCondition::Offline | NodeCondition::HandedOver => true,
    }
}

fn is_work(condition: NodeCondition) -> bool {
    matches!(condition, NodeCondition::DiskWork | NodeCondition::HandedOver)
}

/// A rolling update reboots the node, but nobody opens it. So it repairs no part, and explains no memory error.
fn is_updated_unattended(case: &Case) -> bool {
    matches!(case.worker(), Worker::Helper(work) if !work.is_stuck()) && case.owed.work_order.is_none()
}

fn is_redundant_part_handed_over(case: &Case) -> bool {
    case.in_place_kind().is_some_and(InPlaceKind::is_redundant_part)
}

fn node_condition(case: Option<&Case>, is_online: bool) -> NodeCondition {
    if let Some(case) = case
        && let Phase::HandedOver { handover, .. } = &case.phase
    {
        if is_online && matches!(handover, Handover::InPlace { .. }) {
            // Whether a power supply or a fan may be pulled depends on the others, so nothing is excused for it.
            return if is_redundant_part_handed_over(case) {
                NodeCondition::InService
            } else {
                NodeCondition::DiskWork
            };
        }
        return if is_updated_unattended(case) { NodeCondition::Offline } else { NodeCondition::HandedOver };
    }

    if is_online { NodeCondition::InService } else { NodeCondition::Offline }
}

/// The case's phase and its start, if that phase judges the part by fresh readings.
fn phase_waiting_for_readings(case: &Case) -> Option<(PhaseName, Time)> {
    let is_waiting =
        matches!(case.phase, Phase::Confirming { .. } | Phase::Proving { .. }) || case.is_changing_part_without_flags();
    is_waiting.then(|| (case.phase.name(), case.phase.since()))
}

impl NodeMonitor {
    /// Returns whether all sources are to be read at once.
    pub(super) fn follow_cases_and_report_if_reading_all(
        &mut self,
        is_online: bool,
        state: &StoredState,
        time: MonitorTime,
    ) -> bool {
        let case = state.cases.iter().find(|case| case.node == self.record.node && case.is_open());
        // A node that is updated in place keeps running, so its parts are judged as usual.
        let excusing_case = case.filter(|case| !case.is_updated_in_place());
        let condition = node_condition(excusing_case, is_online);
        let waiting_phase = excusing_case.and_then(phase_waiting_for_readings);

        // Conditions are ordered by how much they excuse. When less is excused than before, the parts are judged
        // afresh.
        let needs_all_reads = condition < self.condition
            || (is_online && !self.is_online)
            || (waiting_phase.is_some() && waiting_phase != self.waiting_phase);
        if needs_all_reads {
            self.request_all_reads(time.elapsed);
        }

        if self.is_online && !is_online {
            self.withdraw_findings_of_power_off(time.now);
        }
        if is_work(self.condition) && !is_work(condition) {
            self.end_log_findings_after_work(time.now);
        }

        if let Some(log) = &mut self.record.log {
            log.condition = log.condition.max(condition);
        }
        self.condition = condition;
        self.is_online = is_online;
        self.has_open_case = case.is_some();
        self.waiting_phase = waiting_phase;
        self.accepted_parts =
            case.iter().flat_map(|case| case.parts.accepted.keys()).map(|key| key.slot.clone()).collect();
        self.given_up_lists = case.iter().flat_map(|case| case.parts.excluded_sources.keys().copied()).collect();

        self.forget_explained_parts(state, time.elapsed);
        needs_all_reads
    }

    fn withdraw_findings_of_power_off(&mut self, now: Time) {
        for source in [MonitorSource::DiskList, MonitorSource::Smart, MonitorSource::ZfsPools] {
            self.publish_failure(source, PortError::Unreachable("the node is offline".to_owned()));
        }

        // An in-band reading is always that of a running server.
        if self.is_read_in_band() {
            return;
        }
        for (id, part) in &mut self.record.parts {
            let first_episode = self.record.alerts.get(id).and_then(|alert| alert.firing.first());
            let is_recent = first_episode.is_some_and(|first| age_at(now, first.starts_at) < OFFLINE_NOTICE_DELAY);
            if is_recent && matches!(id.class, PartClass::Fan | PartClass::PowerSupply) {
                part.findings.clear();
                part.missing_since = None;
            }
        }
    }

    /// A replaced memory module writes no entry that ends the errors of the old one.
    fn end_log_findings_after_work(&mut self, now: Time) {
        for (id, part) in &mut self.record.parts {
            if is_excused(self.condition, id.class) {
                part.findings.remove(&MonitorSource::BmcEventLog);
            }
        }
        self.update_alerts(now, now);
    }

    /// Forgets a missing part once a person has dealt with it, so that its empty slot is like any other.
    fn forget_explained_parts(&mut self, state: &StoredState, elapsed: Duration) {
        let is_explained = |id: &PartId, part: &TrackedPart| {
            let Some(missing_since) = part.missing_since else { return false };
            let mut closed_since =
                state.past.iter().filter(|past| past.node == self.record.node && past.closed_at >= missing_since);
            self.may_be_missing(id)
                || closed_since.any(|past| past.faults.iter().any(|fault| has_name(id, part, &fault.component)))
        };
        let explained = self.record.parts.iter().filter(|(id, part)| is_explained(id, part));
        for id in explained.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
            if let Some(source) = self.record.parts.remove(&id).and_then(|part| part.listed_by) {
                self.request_read_at(source, elapsed);
            }
        }
    }

    /// Whether an operator has said that the part's absence is no fault.
    pub(super) fn may_be_missing(&self, id: &PartId) -> bool {
        let is_accepted = |part: &TrackedPart| {
            let is_from_bmc = part.listed_by.is_some_and(MonitorSource::is_from_bmc);
            self.given_up_lists.contains(if is_from_bmc { &PartSource::Bmc } else { &PartSource::Proxmox })
                || self.accepted_parts.iter().any(|name| has_name(id, part, name))
        };
        self.is_ignored(id) || self.record.parts.get(id).is_some_and(is_accepted)
    }

    /// A pool resilvers after a disk was replaced. If it is still degraded afterwards, that is a fault.
    pub(super) fn is_rebuilding_after_work(&self, reading: &PartReading) -> bool {
        reading.is_rebuilding
            && reading.health == PartHealth::Warning
            && self.waiting_phase.is_some_and(|(phase, _)| phase == PhaseName::Proving)
    }
}

fn has_name(id: &PartId, part: &TrackedPart, name: &str) -> bool {
    let unidentified = name_of_unidentified_part(id, part);
    part.alias
        .iter()
        .chain(&part.listed_as)
        .chain(&unidentified)
        .chain([&id.name])
        .any(|own_name| own_name.eq_ignore_ascii_case(name))
}
